package io.quorate.security.tls;

import java.io.IOException;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * Converts private keys to PKCS#8 (RFC 5208). Separate from {@link Pem}, so that a member with a
 * PKCS#8 key does not load Bouncy Castle, whose signed jar is slow to verify.
 */
final class Pkcs8 {
  private Pkcs8() {}

  static byte[] fromPkcs1(byte[] der) throws IOException, InvalidKeySpecException {
    try {
      var rsa = new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);
      return encode(rsa, RSAPrivateKey.getInstance(der));
    } catch (RuntimeException e) { // the parser reports malformed input with several types
      throw new InvalidKeySpecException(e);
    }
  }

  static byte[] fromSec1(byte[] der) throws IOException, InvalidKeySpecException {
    try {
      ECPrivateKey key = ECPrivateKey.getInstance(der);
      ASN1Encodable curve = key.getParametersObject();
      if (curve == null) {
        throw new IOException("has an EC key that does not name its curve");
      }
      return encode(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
    } catch (RuntimeException e) {
      throw new InvalidKeySpecException(e);
    }
  }

  /**
   * Encodes an EC key with its public point, as OpenSSL does. The JDK omits that optional field
   * (RFC 5915, section 3), without which Rust's ring rejects the key.
   */
  static byte[] withPublicPoint(java.security.interfaces.ECPrivateKey key, PublicKey publicKey)
      throws IOException {
    SubjectPublicKeyInfo point = SubjectPublicKeyInfo.getInstance(publicKey.getEncoded());
    int orderBits = key.getParams().getOrder().bitLength();
    return encode(
        point.getAlgorithm(),
        new ECPrivateKey(orderBits, key.getS(), point.getPublicKeyData(), null));
  }

  private static byte[] encode(AlgorithmIdentifier algorithm, ASN1Encodable key)
      throws IOException {
    return new PrivateKeyInfo(algorithm, key).getEncoded(ASN1Encoding.DER);
  }
}
