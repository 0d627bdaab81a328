package io.quorate.protocol.http.diagnostics;

import io.quorate.config.AuditLevel;
import io.quorate.config.ClientAuthMode;
import io.quorate.config.MemberConfiguration;
import io.quorate.config.TlsFiles;
import io.quorate.protocol.http.diagnostics.DiagnosticsApi.MemberSetup;
import io.quorate.security.auth.CallerView;
import io.quorate.security.tls.CrlSummary;
import io.quorate.security.tls.SubjectName;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.io.File;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.stereotype.Component;

/** Derives the facts for the production checklist and the startup warnings. Thread-safe. */
@Component
public final class SetupInspector {
  /** An address from RFC 5737, which only a grant to the whole internet matches. */
  private static final List<Identity> STRANGER = List.of(new Identity("ip", "192.0.2.1"));

  private static final int MAX_SCOPES = 5;

  private final MemberConfiguration member;
  private final InetAddress httpAddress;

  SetupInspector(MemberConfiguration member, ServerProperties http) {
    this.member = member;
    httpAddress = Objects.requireNonNullElse(http.getAddress(), member.listen());
  }

  /** Whether a client on another machine can connect without a certificate. */
  public boolean admitsRemoteStrangers() {
    boolean needsCertificate = hasTls() && member.tls().clientAuth() == ClientAuthMode.NEED;
    boolean overHttp = !needsCertificate || member.tls().plainHttpPort() >= 0;
    boolean hasOtherPort =
        member.etcd().port().map(port -> port >= 0).orElse(true)
            || (hasTls() && member.zookeeper().securePort() >= 0);
    boolean overOthers = member.zookeeper().port() >= 0 || (hasOtherPort && !needsCertificate);
    return (overHttp && !httpAddress.isLoopbackAddress())
        || (overOthers && !member.listen().isLoopbackAddress());
  }

  /**
   * Returns examples of what a client without credentials may change: the root, policies' paths,
   * keys. Omits the paths that {@code reader} may not read.
   */
  public static List<String> anonymouslyWritable(State state, List<Identity> reader) {
    Stream<String> paths =
        Stream.concat(
                Stream.of(ZPath.ROOT), state.policies().all().stream().map(policy -> policy.path()))
            .distinct()
            .filter(
                path ->
                    Stream.of(Acl.WRITE, Acl.CREATE, Acl.DELETE, Acl.ADMIN)
                        .anyMatch(
                            permission -> CallerView.of(state, STRANGER).mayAt(permission, path)))
            .filter(path -> path.isRoot() || CallerView.of(state, reader).maySeeName(path))
            .limit(MAX_SCOPES)
            .map(ZPath::toString);
    boolean writesKeys = KeyPermissions.of(state, STRANGER).mayWrite(KeyRange.ALL);
    return (writesKeys ? Stream.concat(paths, Stream.of("etcd keys")) : paths).toList();
  }

  /** Returns the entries of {@code quorate.operators} that no certificate can match. */
  public List<String> unmatchableOperators() {
    return member.auth().operators().stream()
        .filter(
            operator -> operator.scheme().equals("x509") && !SubjectName.canMatch(operator.id()))
        // After a comma and a space, the next entry is part of the subject. It may have a hash.
        .map(operator -> "x509:" + operator.id().replaceFirst("digest:.*", "digest:…"))
        .toList();
  }

  MemberSetup describe(State state, List<Identity> reader) {
    var plaintextPorts = new ArrayList<String>();
    if (member.tls().plainHttpPort() >= 0) {
      plaintextPorts.add("quorate.tls.http-port");
    }
    if (member.zookeeper().port() >= 0) {
      plaintextPorts.add("quorate.zookeeper.port");
    }
    return new MemberSetup(
        member.id(),
        hasTls(),
        plaintextPorts,
        authenticatesAllPeers(),
        member.auth().hasOperators(),
        unmatchableOperators(),
        state.settings().isClosed() || hasRootPolicy(state),
        anonymouslyWritable(state, reader),
        member.audit().level() != AuditLevel.OFF,
        member.archive().isPresent());
  }

  /** True for a member without peers. Peers authenticate with a certificate or the secret. */
  private boolean authenticatesAllPeers() {
    if (member.cluster().all().isEmpty()) {
      return true;
    }
    return member.cluster().peerAuthRequired()
        && (hasTls() || member.cluster().secret().isPresent());
  }

  DiagnosticsApi.MemberSecurity describeSecurity() {
    Stream<String> operators =
        Stream.concat(
            member.auth().operators().stream().map(who -> who.scheme() + ":" + who.id()),
            member.auth().superDigest().stream().map(digest -> "digest:" + digest));
    File audit = member.dataDir().resolve("audit").toFile();
    File[] files = audit.listFiles();
    return new DiagnosticsApi.MemberSecurity(
        operators.map(SetupInspector::withoutHash).distinct().sorted().toList(),
        member.tls().files().flatMap(TlsFiles::crl).map(CrlSummary::of).orElse(CrlSummary.NONE),
        files == null ? 0 : Stream.of(files).mapToLong(File::length).sum(),
        audit.getUsableSpace());
  }

  private static String withoutHash(String operator) {
    return operator.replaceFirst(
        "(digest:[^:]*:).*", "$1" + Integer.toHexString(operator.hashCode() & 0xffff));
  }

  private static boolean hasRootPolicy(State state) {
    return state.policies().all().stream().anyMatch(policy -> policy.path().equals(ZPath.ROOT));
  }

  private boolean hasTls() {
    return member.tls().files().isPresent();
  }
}
