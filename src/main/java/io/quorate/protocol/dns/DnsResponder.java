package io.quorate.protocol.dns;

import static java.util.Objects.requireNonNull;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Responds to queries from this member's state, without waiting for a quorum. Thread-safe. */
final class DnsResponder {
  private final String domain;
  private final ZPath base;
  private final Coordinator coordinator;

  DnsResponder(String domain, ZPath base, Coordinator coordinator) {
    this.domain = domain;
    this.base = base;
    this.coordinator = coordinator;
  }

  ByteBuf respond(DnsRequest request, int maxBytes) {
    var response = new DnsResponseBuilder(request, maxBytes);
    DnsResponseCode error = request.error();
    if (error != null) {
      return response.build(error);
    }
    DnsRequest.Question question = requireNonNull(request.question());
    if (!question.name().equals(domain) && !question.name().endsWith("." + domain)) {
      return response.build(DnsResponseCode.REFUSED);
    }
    State state = localState();
    if (state == null) {
      return response.build(DnsResponseCode.SERVFAIL);
    }
    var zone = new ServiceZone(domain, base, state);
    Optional<Stream<ResourceRecord>> found = zone.lookUp(question.name(), question.type());
    Iterator<ResourceRecord> records = found.orElseGet(Stream::empty).iterator();
    return records.hasNext()
        ? response.answers(records).build(DnsResponseCode.NOERROR)
        : response
            .noAnswers(domain, zone.soa())
            .build(found.isPresent() ? DnsResponseCode.NOERROR : DnsResponseCode.NXDOMAIN);
  }

  /** Returns null while the member serves no local reads. */
  private @Nullable State localState() {
    // Before that, each read would request a read index from the leader.
    if (!coordinator.isCaughtUp()) {
      return null;
    }
    CompletableFuture<State> read = coordinator.read(Consistency.LOCAL);
    return read.state() == Future.State.SUCCESS ? read.resultNow() : null;
  }
}
