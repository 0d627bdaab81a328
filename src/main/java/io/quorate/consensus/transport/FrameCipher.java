package io.quorate.consensus.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and authenticates the frames of one direction of a connection with AES-GCM. The nonce is
 * the frame's sequence number, so decryption fails if a frame is modified, dropped, replayed or
 * reordered. Not thread-safe.
 */
final class FrameCipher {
  /** Size of the authentication tag appended to each frame. */
  static final int TAG_BYTES = 16;

  /** Both sides rotate the key after this many bytes, well below the AES-GCM limit for one key. */
  private static final long BYTES_PER_KEY = 1L << 36;

  private static final int NONCE_BYTES = 12;

  /** Enough data for the JIT to compile AES-GCM. */
  private static final int WARM_UP_BYTES = 4 << 20;

  private static final int WARM_UP_FRAME_BYTES = 16 << 10;
  private static final AtomicBoolean WARM_UP_STARTED = new AtomicBoolean();

  private final long bytesPerKey;
  private final Cipher cipher;
  private SecretKeySpec key;
  private long sequenceNumber;
  private long bytesSinceRotation;

  FrameCipher(byte[] key) {
    this(key, BYTES_PER_KEY);
  }

  FrameCipher(byte[] key, long bytesPerKey) {
    this.key = new SecretKeySpec(key, "AES");
    this.bytesPerKey = bytesPerKey;
    try {
      cipher = Cipher.getInstance("AES/GCM/NoPadding");
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("AES-GCM is not available in this JVM", e);
    }
  }

  /**
   * Encrypts and decrypts dummy frames on a background thread, once per process. Until the JIT has
   * compiled AES-GCM, a 500 KB frame takes about 330 ms, which would delay the first large values
   * after startup.
   */
  static void warmUp() {
    if (!WARM_UP_STARTED.getAndSet(true)) {
      Thread.ofPlatform().name("quorate-warm-up").daemon().start(FrameCipher::runWarmUp);
    }
  }

  static void runWarmUp() {
    byte[] key = new byte[32];
    var encryptor = new FrameCipher(key);
    var decryptor = new FrameCipher(key);
    ByteBuffer frame = ByteBuffer.allocate(WARM_UP_FRAME_BYTES);
    for (int done = 0; done < WARM_UP_BYTES; done += WARM_UP_FRAME_BYTES) {
      ByteBuf ciphertext = encryptor.encrypt(ByteBufAllocator.DEFAULT, frame);
      try {
        decryptor.decrypt(ByteBufUtil.getBytes(ciphertext.skipBytes(4)));
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException(e);
      } finally {
        ciphertext.release();
      }
    }
  }

  /**
   * Returns the length-prefixed encrypted frame, in an I/O buffer that the socket can write without
   * copying.
   */
  ByteBuf encrypt(ByteBufAllocator allocator, ByteBuffer frame) {
    int ciphertextBytes = frame.remaining() + TAG_BYTES;
    ByteBuf out = allocator.ioBuffer(4 + ciphertextBytes).writeInt(ciphertextBytes);
    try {
      initForNextFrame(Cipher.ENCRYPT_MODE, frame.remaining());
      cipher.doFinal(frame.duplicate(), out.internalNioBuffer(4, ciphertextBytes));
      return out.writerIndex(4 + ciphertextBytes);
    } catch (GeneralSecurityException e) {
      out.release();
      throw new IllegalStateException(e);
    }
  }

  /**
   * Decrypts and authenticates a frame.
   *
   * @throws GeneralSecurityException if it is not the next frame that the peer encrypted
   */
  byte[] decrypt(byte[] ciphertext) throws GeneralSecurityException {
    return decrypt(ciphertext, ciphertext.length);
  }

  /** Like {@link #decrypt(byte[])}, for the first {@code length} bytes. */
  byte[] decrypt(byte[] ciphertext, int length) throws GeneralSecurityException {
    if (length < TAG_BYTES) {
      throw new GeneralSecurityException("frame is shorter than its authentication tag");
    }
    initForNextFrame(Cipher.DECRYPT_MODE, length - TAG_BYTES);
    return cipher.doFinal(ciphertext, 0, length);
  }

  private void initForNextFrame(int mode, int plaintextBytes) throws GeneralSecurityException {
    if (bytesSinceRotation >= bytesPerKey) {
      bytesSinceRotation = 0;
      key = new SecretKeySpec(PeerHandshake.hmac(key, new byte[] {1}), "AES");
    }
    bytesSinceRotation += plaintextBytes + TAG_BYTES;
    byte[] nonce = new byte[NONCE_BYTES];
    ByteBuffer.wrap(nonce).putLong(NONCE_BYTES - 8, sequenceNumber++);
    cipher.init(mode, key, new GCMParameterSpec(8 * TAG_BYTES, nonce));
  }
}
