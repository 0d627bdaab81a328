package io.quorate.protocol.http.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A listing of services has no fixed size limit, and must not exhaust the heap. */
@Tag("campaign")
@Tag("scheduled")
class LargeServiceIT {
  private static final String INSTANCE =
      "{\"address\":\"10.0.0.1\",\"port\":80,\"payload\":{\"metadata\":{\"text\":\"%s\"}}}"
          .formatted("x".repeat(60_000));

  @TempDir Path directory;

  @Test
  void serviceLargerThanTheClientMemoryIsListed() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient();
        MemberProcess member =
            MemberProcess.start(directory, MemberProcess.freePort(), List.of("-Xmx256m"))
                .awaitReady()) {
      register(client, member, "small", 10);
      register(client, member, "large", 1_200);

      for (String listing :
          List.of(
              "/services/large",
              "/service-health/large",
              "/services?view=prometheus",
              "/services/small",
              "/services/large?metadata=a=b",
              "/services",
              "/service-health")) {
        assertThat(send(client, HttpRequest.newBuilder(member.uri(listing))))
            .as(listing)
            .isEqualTo(200);
      }
    }
  }

  private static void register(HttpClient client, MemberProcess member, String service, int count)
      throws Exception {
    for (int i = 0; i < count; i++) {
      String path = "/znodes/services/%s/%d?parents=true".formatted(service, i);
      HttpRequest.Builder put =
          HttpRequest.newBuilder(member.uri(path)).PUT(BodyPublishers.ofString(INSTANCE));
      assertThat(send(client, put)).isEqualTo(201);
    }
  }

  private static int send(HttpClient client, HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), BodyHandlers.discarding()).statusCode();
  }
}
