package io.quorate.backup;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.ApiCallAttemptTimeoutException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.NoSuchUploadException;
import software.amazon.awssdk.services.s3.model.UploadPartResponse;

/**
 * A client for one bucket of an S3-compatible object store. The endpoint, region and credentials
 * come from the AWS SDK's default sources: environment variables, profile files or the instance
 * role.
 *
 * <p>Every failure is an {@link IOException} with a message for the operator, and every request is
 * limited by {@link Timeouts}. Thread-safe.
 */
final class S3Bucket implements Bucket, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(S3Bucket.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** A multipart upload has at most 10,000 parts, which allows 160 GB: more than any heap holds. */
  private static final int PART_BYTES = 16 << 20;

  private static final int RANGE_NOT_SATISFIABLE = 416;

  private final S3Client client;
  private final String name;
  private final Timeouts completionTimeouts;

  private S3Bucket(S3Client client, String name, Timeouts completionTimeouts) {
    this.client = client;
    this.name = name;
    this.completionTimeouts = completionTimeouts;
  }

  /**
   * Request timeouts.
   *
   * @param socket the maximum idle time between two bytes of a response
   * @param attempt the limit for one attempt
   * @param total the limit for a request including its retries
   */
  record Timeouts(Duration socket, Duration attempt, Duration total) {
    static final Timeouts DEFAULT =
        new Timeouts(Duration.ofSeconds(10), Duration.ofSeconds(20), Duration.ofSeconds(45));

    /**
     * Completing a large multipart upload takes minutes on AWS, and other stores send nothing
     * meanwhile.
     */
    static final Timeouts MULTIPART_COMPLETION =
        new Timeouts(Duration.ofMinutes(5), Duration.ofMinutes(10), Duration.ofMinutes(15));
  }

  /** Creates the client without sending a request to the bucket. */
  static S3Bucket open(String name) throws IOException {
    return open(name, Timeouts.DEFAULT, Timeouts.MULTIPART_COMPLETION);
  }

  /**
   * @param completionTimeouts the timeouts for completing a multipart upload
   */
  static S3Bucket open(String name, Timeouts defaultTimeouts, Timeouts completionTimeouts)
      throws IOException {
    try {
      return new S3Bucket(client(defaultTimeouts), name, completionTimeouts);
    } catch (SdkException e) {
      throw failure(name, e);
    }
  }

  private static S3Client client(Timeouts timeouts) {
    S3Client client = builder(timeouts).build();
    if (client.serviceClientConfiguration().endpointOverride().isPresent()) {
      // Stores other than AWS rarely support virtual-hosted-style bucket addresses.
      client.close();
      client = builder(timeouts).forcePathStyle(true).build();
    }
    return client;
  }

  private static S3ClientBuilder builder(Timeouts timeouts) {
    return S3Client.builder()
        .region(region())
        .crossRegionAccessEnabled(true)
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(timeouts.socket))
        // No aws-chunked encoding, which not every store supports. No Expect header either: a store
        // that never sends "100 Continue" would delay each upload by 5 s.
        .serviceConfiguration(
            options -> options.chunkedEncodingEnabled(false).expectContinueEnabled(false))
        // Archive files have their own checksums, and not every store supports the SDK's.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .overrideConfiguration(
            options ->
                options.apiCallAttemptTimeout(timeouts.attempt).apiCallTimeout(timeouts.total));
  }

  private static Region region() {
    try {
      return new DefaultAwsRegionProviderChain().getRegion();
    } catch (SdkClientException e) {
      return Region.US_EAST_1; // AWS redirects to the bucket's region; other stores ignore it
    }
  }

  private interface Request<T> {
    T send() throws IOException;
  }

  private <T> T execute(Request<T> request) throws IOException {
    try {
      return request.send();
    } catch (SdkException e) {
      throw failure(name, e);
    }
  }

  /** Omits request IDs, so that a recurring failure always has the same message. */
  private static IOException failure(String bucket, SdkException e) {
    String reason =
        switch (e) {
          case ApiCallTimeoutException timeout -> "request timed out";
          case ApiCallAttemptTimeoutException timeout -> "request timed out";
          case AwsServiceException serviceError when serviceError.awsErrorDetails() != null -> {
            AwsErrorDetails details = serviceError.awsErrorDetails();
            yield details.errorMessage() + " (" + details.errorCode() + ")";
          }
          case AwsServiceException serviceError -> "status " + serviceError.statusCode();
          default -> String.valueOf(e.getMessage());
        };
    if (reason.startsWith("Unable to load credentials")) {
      reason =
          "no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile"
              + " in ~/.aws, or assign an IAM role to this machine. "
              + reason;
    }
    return new IOException("bucket " + bucket + ": " + reason, e);
  }

  @Override
  public List<ObjectInfo> list(String prefix) throws IOException {
    return execute(
        () ->
            client
                .listObjectsV2Paginator(request -> request.bucket(name).prefix(prefix))
                .contents()
                .stream()
                .map(object -> new ObjectInfo(object.key(), object.size()))
                .toList());
  }

  @Override
  public byte[] get(String key, long offset, int length) throws IOException {
    try {
      String range = "bytes=" + offset + "-" + (offset + length - 1);
      ResponseBytes<GetObjectResponse> response =
          client.getObjectAsBytes(request -> request.bucket(name).key(key).range(range));
      return response.asByteArrayUnsafe();
    } catch (NoSuchKeyException e) {
      throw new NoSuchFileException("s3://" + name + "/" + key);
    } catch (SdkException e) {
      if (e instanceof AwsServiceException error && error.statusCode() == RANGE_NOT_SATISFIABLE) {
        return new byte[0];
      }
      throw failure(name, e);
    }
  }

  /** An upload buffer that is sent without being copied. */
  static final class Buffer extends ByteArrayOutputStream {
    /** Returns the bytes from {@code offset} on. They are valid until the next write. */
    ByteBuffer from(int offset) {
      return ByteBuffer.wrap(buf, offset, count - offset);
    }
  }

  private static RequestBody body(ByteBuffer bytes) {
    int offset = bytes.arrayOffset() + bytes.position();
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes.array(), offset, bytes.remaining()),
        bytes.remaining(),
        "application/octet-stream");
  }

  /** Content-MD5 is required by buckets with Object Lock, and supported by all stores. */
  private static String md5(ByteBuffer bytes) {
    try {
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      md5.update(bytes.duplicate());
      return Base64.getEncoder().encodeToString(md5.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(
          "MD5 is not available, although the Java platform requires it", e);
    }
  }

  @Override
  public void put(String key, ByteBuffer bytes) throws IOException {
    execute(
        () ->
            client.putObject(
                request -> request.bucket(name).key(key).contentMD5(md5(bytes)), body(bytes)));
  }

  @Override
  public void delete(String key) throws IOException {
    execute(() -> client.deleteObject(request -> request.bucket(name).key(key)));
  }

  @Override
  public void upload(String key, ArchiveStore.Contents contents) throws IOException {
    String uploadId =
        execute(
            () ->
                client.createMultipartUpload(request -> request.bucket(name).key(key)).uploadId());
    try {
      var out = new MultipartOutputStream(key, uploadId);
      contents.writeTo(out);
      out.sendPart();
      completeUpload(key, uploadId, out.uploadedParts);
    } catch (IOException | RuntimeException e) {
      abort(key, uploadId);
      throw e;
    }
  }

  private void completeUpload(String key, String uploadId, List<CompletedPart> parts)
      throws IOException {
    try (S3Client completionClient = client(completionTimeouts)) {
      completionClient.completeMultipartUpload(
          request ->
              request
                  .bucket(name)
                  .key(key)
                  .uploadId(uploadId)
                  .multipartUpload(upload -> upload.parts(parts)));
    } catch (NoSuchUploadException e) {
      // The upload may have completed already, if the response was lost and the request retried.
      if (list(key).stream().noneMatch(item -> item.key().equals(key))) {
        throw failure(name, e);
      }
    } catch (SdkException e) {
      throw failure(name, e);
    }
  }

  private final class MultipartOutputStream extends OutputStream {
    private final String key;
    private final String uploadId;
    private final Buffer buffer = new Buffer();
    private final List<CompletedPart> uploadedParts = new ArrayList<>();

    MultipartOutputStream(String key, String uploadId) {
      this.key = key;
      this.uploadId = uploadId;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      for (int written = 0; written < length; ) {
        int chunkLength = Math.min(length - written, PART_BYTES - buffer.size());
        buffer.write(bytes, offset + written, chunkLength);
        written += chunkLength;
        if (buffer.size() == PART_BYTES) {
          sendPart();
        }
      }
    }

    void sendPart() throws IOException {
      if (buffer.size() > 0 || uploadedParts.isEmpty()) {
        int partNumber = uploadedParts.size() + 1;
        UploadPartResponse response =
            execute(
                () ->
                    client.uploadPart(
                        request ->
                            request
                                .bucket(name)
                                .key(key)
                                .uploadId(uploadId)
                                .partNumber(partNumber)
                                .contentMD5(md5(buffer.from(0))),
                        body(buffer.from(0))));
        uploadedParts.add(
            CompletedPart.builder().partNumber(partNumber).eTag(response.eTag()).build());
        buffer.reset();
      }
    }
  }

  @Override
  public void abortUploads(String prefix) {
    try {
      for (MultipartUpload incomplete :
          client.listMultipartUploads(request -> request.bucket(name).prefix(prefix)).uploads()) {
        abort(incomplete.key(), incomplete.uploadId());
      }
    } catch (SdkException e) {
      LOG.debug("Failed to list incomplete multipart uploads", e);
    }
  }

  private void abort(String key, String uploadId) {
    try {
      client.abortMultipartUpload(upload -> upload.bucket(name).key(key).uploadId(uploadId));
    } catch (SdkException e) {
      LOG.debug("Failed to abort a multipart upload; it remains until the next startup", e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
