package io.quorate.cli;

import io.quorate.cli.client.CliException;
import io.quorate.cli.init.CertificateAuthority;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code certificates} command: creates a private CA and issues certificates signed by it.
 * Private key files are accessible only to their owner.
 */
@Command(
    name = "certificates",
    description = {
      "Issue member and client certificates signed by a private CA.",
      "The first run also creates the CA. An existing certificate is renewed."
    },
    footer = {
      "Example: quorate certificates tls --member node1.example,10.0.0.1 \\",
      "  --member node2.example --client billing",
      "Start the first member with:",
      "  --quorate.tls.certificates=tls/node1.example.crt \\",
      "  --quorate.tls.key=tls/node1.example.key \\",
      "  --quorate.tls.trusted=tls/authority.crt",
      "Do not copy the CA's private key, authority.key, to any member."
    })
final class CertificateCommands extends CliCommand {
  @Parameters(
      paramLabel = "DIRECTORY",
      description = "Directory for the certificates and private keys.")
  Path directory;

  @Option(
      names = "--member",
      paramLabel = "HOST[,HOST...]",
      description =
          "Host names and IP addresses of one member. Its files are named after the first."
              + " Repeatable.")
  List<String> members = new ArrayList<>();

  @Option(
      names = "--client",
      paramLabel = "NAME",
      description = "Name of a client, which ACLs refer to as x509:CN=NAME. Repeatable.")
  List<String> clients = new ArrayList<>();

  @Mixin ValidityOption validity = new ValidityOption();

  @Override
  public Integer call() {
    for (String member : members) {
      for (String host : member.split(",", -1)) {
        if (!CertificateAuthority.isValidHost(host)) {
          throw CliException.failed("\"" + host + "\" is not a valid host name or IP address");
        }
      }
    }
    for (String client : clients) {
      if (!CertificateAuthority.CLIENT_NAME.matcher(client).matches()
          || client.equals(CertificateAuthority.NAME)) {
        throw CliException.failed("\"" + client + "\" is not a valid client name");
      }
    }
    int days = validity.days().orElse(CertificateAuthority.DEFAULT_VALIDITY_DAYS);
    try {
      OwnerOnlyFiles.ensureDirectory(directory);
      CertificateAuthority ca = readOrCreateCa();
      ca.checkValidity(
          days, "create a CA in a new directory, and add it to quorate.tls.trusted", this::warn);
      for (String member : members) {
        List<String> hosts = List.of(member.split(","));
        write(ca.issueToMember(hosts, days), hosts.getFirst());
      }
      for (String client : clients) {
        write(ca.issueToClient(client, days), client);
      }
      return Cli.EXIT_OK;
    } catch (IOException e) {
      throw CliException.of(e);
    }
  }

  private CertificateAuthority readOrCreateCa() throws IOException {
    if (Files.exists(directory.resolve(CertificateAuthority.NAME + ".crt"))) {
      return CertificateAuthority.read(directory);
    }
    CertificateAuthority ca = CertificateAuthority.create();
    write(ca.credentials(), CertificateAuthority.NAME);
    return ca;
  }

  /**
   * Replaces the private key, then the certificate, once both are on disk. A member that reloads
   * the files in between detects the mismatch and reads them again.
   */
  private void write(CertificateChainAndKey credentials, String subject) throws IOException {
    String name = subject.replace(':', '_').replace("*", "any");
    Path certificate = directory.resolve(name + ".crt");
    Path key = directory.resolve(name + ".key");
    var newKey = new OutputFile(key);
    var newCertificate = new OutputFile(certificate);
    try {
      try (FileChannel out = newKey.createPart()) {
        Channels.newOutputStream(out)
            .write(Pem.encodeEcKey(credentials).getBytes(StandardCharsets.US_ASCII));
        out.force(true);
      }
      // Not createPart, because a certificate is public.
      Files.writeString(
          newCertificate.part(),
          Pem.encodeCertificate(credentials),
          StandardOpenOption.CREATE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
      newKey.commit();
      newCertificate.commit();
    } finally {
      newKey.discard();
      newCertificate.discard();
    }
    print(
        Map.of("certificate", certificate.toString(), "key", key.toString()),
        certificate + " and " + key);
  }
}
