package io.quorate.security.tls;

import java.util.Optional;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;

/** Extracts the common name (CN) of a certificate's subject, which names an etcd user. */
public final class CommonName {
  private CommonName() {}

  /**
   * @param subject a distinguished name in the format of RFC 2253
   */
  public static Optional<String> of(String subject) {
    try {
      for (Rdn rdn : new LdapName(subject).getRdns()) {
        if (rdn.getType().equalsIgnoreCase("CN")) {
          return Optional.of(rdn.getValue().toString());
        }
      }
    } catch (InvalidNameException e) {
      // An unparsable subject has no common name.
    }
    return Optional.empty();
  }
}
