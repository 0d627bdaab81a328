package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.backup.S3Bucket.Timeouts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;

/** Tests the requirements that object stores place on clients, against a minimal, strict fake. */
class S3BucketTest {
  private static final Timeouts SHORT =
      new Timeouts(Duration.ofMillis(500), Duration.ofSeconds(10), Duration.ofSeconds(20));
  private static final Timeouts LONG =
      new Timeouts(Duration.ofSeconds(10), Duration.ofSeconds(10), Duration.ofSeconds(20));

  private final Map<String, String> previousProperties = new ConcurrentHashMap<>();
  private final Map<String, Headers> putHeaders = new ConcurrentHashMap<>();
  private final AtomicInteger completionRequests = new AtomicInteger();
  private HttpServer store;

  @BeforeEach
  void start() throws IOException {
    store = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    store.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    store.createContext("/", this::handle);
    store.start();
    setProperty("aws.endpointUrlS3", "http://127.0.0.1:" + store.getAddress().getPort());
    setProperty("aws.region", "eu-central-1");
    setProperty("aws.accessKeyId", "somebody");
    setProperty("aws.secretAccessKey", "secret");
  }

  private void setProperty(String property, String value) {
    String previous = System.setProperty(property, value);
    previousProperties.put(property, previous == null ? "" : previous);
  }

  @AfterEach
  void stop() {
    previousProperties.forEach(
        (property, previous) -> {
          if (previous.isEmpty()) {
            System.clearProperty(property);
          } else {
            System.setProperty(property, previous);
          }
        });
    store.stop(0);
  }

  /** Rejects objects without Content-MD5, as a bucket with Object Lock does. */
  private void handle(HttpExchange request) throws IOException {
    try (request) {
      byte[] body = request.getRequestBody().readAllBytes();
      String query = String.valueOf(request.getRequestURI().getQuery());
      String response = "";
      int status = 200;
      switch (request.getRequestMethod()) {
        case "PUT" -> {
          putHeaders.put(query, request.getRequestHeaders());
          request.getResponseHeaders().add("ETag", "\"part\"");
          if (!md5(body).equals(request.getRequestHeaders().getFirst("Content-MD5"))) {
            status = 400;
          }
        }
        case "POST" -> {
          if (query.equals("uploads")) {
            response =
                "<InitiateMultipartUploadResult><UploadId>7</UploadId></InitiateMultipartUploadResult>";
          } else if (completionRequests.incrementAndGet() == 1) {
            TimeUnit.MILLISECONDS.sleep(700); // exceeds the timeout of ordinary requests
            return; // drop the connection without a response
          } else {
            status = 404;
            response = "<Error><Code>NoSuchUpload</Code><Message>gone</Message></Error>";
          }
        }
        case "GET" ->
            response =
                "<ListBucketResult><Contents><Key>large</Key><Size>5</Size>"
                    + "<LastModified>2026-12-01T10:00:00Z</LastModified></Contents></ListBucketResult>";
        default -> status = 204;
      }
      byte[] bytes = response.getBytes(StandardCharsets.UTF_8);
      request.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
      request.getResponseBody().write(bytes);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static String md5(byte[] body) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
    } catch (java.security.NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void putSendsContentMd5AndNoExpectHeader() throws Exception {
    try (S3Bucket bucket = S3Bucket.open("backups", LONG, LONG)) {
      bucket.put("small", ByteBuffer.allocate(3 << 20));
    }

    assertThat(putHeaders).hasSize(1);
    assertThat(putHeaders.values().iterator().next()).doesNotContainKey("Expect");
  }

  @Test
  void ssoProfileNeedsTokenButNoExtraDependency() {
    String profile =
        """
        [profile work]
        sso_start_url = https://work.example/start
        sso_region = eu-central-1
        sso_account_id = 111111111111
        sso_role_name = backup
        """;
    ProfileFile file =
        ProfileFile.builder()
            .type(ProfileFile.Type.CONFIGURATION)
            .content(new ByteArrayInputStream(profile.getBytes(StandardCharsets.UTF_8)))
            .build();
    try (var credentials =
        ProfileCredentialsProvider.builder().profileFile(file).profileName("work").build()) {
      assertThatThrownBy(credentials::resolveCredentials)
          .hasStackTraceContaining("token")
          .hasMessageNotContaining("must be on the class path");
    }
  }

  /**
   * The response to the first completion request is lost. The retry gets NoSuchUpload, but the
   * object exists.
   */
  @Test
  void multipartUploadSurvivesSlowAndLostCompletionResponse() throws Exception {
    try (S3Bucket bucket = S3Bucket.open("backups", SHORT, LONG)) {
      bucket.upload("large", out -> out.write("bytes".getBytes(StandardCharsets.US_ASCII)));
    }

    assertThat(putHeaders).hasSize(1);
    assertThat(completionRequests).hasValue(2);
  }
}
