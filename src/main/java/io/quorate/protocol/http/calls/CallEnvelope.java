package io.quorate.protocol.http.calls;

import io.quorate.protocol.http.exchange.ResponseWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Encodes one response as records. A large body goes in parts, ahead of the head. */
final class CallEnvelope extends OutputStream implements ResponseWriter.Envelope {
  /** A call's own reservation covers a response of this size. */
  static final int SMALL_RESPONSE_BYTES = 2 << 10;

  static final int MAX_PART_BYTES = 32 << 10;

  /** Estimated: a document's chunk, its generator's buffer and the next part. */
  static final int STREAM_BUFFER_BYTES = 176 << 10;

  private final int id;
  private final Output output;
  private final StringBuilder head = new StringBuilder(256);
  private final ByteArrayOutputStream body = new ByteArrayOutputStream();
  private int status;
  private boolean hasSentPart;
  private boolean isFinished;

  interface Output {
    /**
     * @param isLast whether the record ends the call
     */
    void send(byte[] record, boolean isLast) throws IOException;
  }

  CallEnvelope(int id, Output output) {
    this.id = id;
    this.output = output;
  }

  @Override
  public int unbudgetedBytes() {
    return SMALL_RESPONSE_BYTES;
  }

  @Override
  public int streamBufferBytes() {
    return STREAM_BUFFER_BYTES;
  }

  @Override
  public void setStatus(int newStatus) {
    status = newStatus;
  }

  @Override
  public void setHeader(String name, String value) {
    if (name.equals("Connection")) {
      return; // the other calls need the connection
    }
    head.append('\n').append(name).append(": ").append(value);
    int valueStart = head.length() - value.length();
    for (int i = 0; i < value.length(); i++) {
      if (CallHead.isControl(value.charAt(i))) {
        head.setCharAt(valueStart + i, ' ');
      }
    }
  }

  @Override
  public void setContentType(String type) {
    setHeader("Content-Type", type);
  }

  @Override
  public void setContentLength(long length) {
    setHeader("Content-Length", Long.toString(length));
  }

  @Override
  public OutputStream body() {
    return this;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    int written = 0;
    while (written < length) {
      if (body.size() == MAX_PART_BYTES) {
        hasSentPart = true;
        output.send(RecordKind.PART.encode(id, "", body.toByteArray()), false);
        body.reset();
      }
      int count = Math.min(length - written, MAX_PART_BYTES - body.size());
      body.write(bytes, offset + written, count);
      written += count;
    }
  }

  @Override
  public void finish() throws IOException {
    byte[] record = RecordKind.RESPONSE.encode(id, status + head.toString(), body.toByteArray());
    isFinished = true;
    output.send(record, true);
  }

  /** Discards an unfinished response, so that another can take its place. */
  void reset() throws IOException {
    head.setLength(0);
    body.reset();
    if (hasSentPart) {
      output.send(RecordKind.RESET.encode(id), false);
    }
  }

  boolean isFinished() {
    return isFinished;
  }

  int status() {
    return status;
  }
}
