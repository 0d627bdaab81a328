package io.quorate.protocol.dns;

import io.netty.handler.codec.dns.DnsRecordType;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.discovery.Host;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The DNS zone of one state. Below the domain, a service is {@code NAME.service} and {@code
 * _NAME._tcp.service}. The SRV target for an IP address is {@code HEX.addr}, which still resolves
 * after the instance is gone. Immutable.
 */
final class ServiceZone {
  private static final String SRV_SUFFIX = "._tcp.service.";
  private static final Pattern ADDRESS = Pattern.compile("([0-9a-f]{8}|[0-9a-f]{32})\\.addr\\.");
  private static final Pattern SERVICE = Pattern.compile("([\\w.-]+)\\.service\\.");
  private static final Pattern SRV_SERVICE = Pattern.compile("_([\\w.-]+)\\._tcp\\.service\\.");

  /** NXDOMAIN for one of these would deny all names below it. Source: RFC 8020. */
  private static final Set<String> EMPTY_NON_TERMINALS =
      Set.of("service.", "_tcp.service.", "addr.");

  private final String domain;
  private final ZPath base;
  private final ServiceCatalog catalog;
  private final int serial;

  ServiceZone(String domain, ZPath base, State state) {
    this.domain = domain;
    this.base = base;
    // No ip identity: the source is usually a shared resolver, and can be forged.
    this.catalog = new ServiceCatalog(state, List.of(), SecretMask.ALL);
    this.serial = (int) state.zxid();
  }

  ResourceRecord soa() {
    return ResourceRecord.soa(domain, serial);
  }

  /**
   * Returns the records of a name in this zone, in random order; empty if the name does not exist.
   * Instances are parsed only as the stream is consumed.
   */
  Optional<Stream<ResourceRecord>> lookUp(String name, DnsRecordType type) {
    String relative = name.substring(0, name.length() - domain.length());
    if (relative.isEmpty()) {
      return Optional.of(ofType(type, Stream.of(soa(), ResourceRecord.ns(domain))));
    }
    if (EMPTY_NON_TERMINALS.contains(relative)) {
      return Optional.of(Stream.empty());
    }
    Matcher address = ADDRESS.matcher(relative);
    if (address.matches()) {
      return Optional.of(
          ofType(
              type, Stream.of(ResourceRecord.address(HexFormat.of().parseHex(address.group(1))))));
    }
    Matcher srv = SRV_SERVICE.matcher(relative);
    if (!srv.matches() && relative.endsWith(SRV_SUFFIX)) { // such as eu._tcp, above _db.eu._tcp
      String suffix = "." + relative.substring(0, relative.length() - SRV_SUFFIX.length());
      return catalog.children(base).stream()
          .filter(path -> path.name().toLowerCase(Locale.ROOT).endsWith(suffix))
          .findAny()
          .map(path -> Stream.empty());
    }
    Matcher service = srv.matches() ? srv : SERVICE.matcher(relative);
    return service.matches() ? lookUpService(service.group(1), type) : Optional.empty();
  }

  /** Of several services that differ only in case, the last one with instances is used. */
  private Optional<Stream<ResourceRecord>> lookUpService(String name, DnsRecordType type) {
    // The name in lower case sorts last, and needs no scan.
    if (!name.startsWith(".") && hasInstances(base.child(name))) {
      return Optional.of(records(base.child(name), type));
    }
    boolean exists = false;
    for (ZPath service : catalog.children(base).reversed()) {
      String candidate = service.name().toLowerCase(Locale.ROOT);
      if (candidate.equals(name) && hasInstances(service)) {
        return Optional.of(records(service, type));
      }
      exists |=
          candidate.equals(name) ? catalog.isVisible(service) : candidate.endsWith("." + name);
    }
    return exists ? Optional.of(Stream.empty()) : Optional.empty();
  }

  private boolean hasInstances(ZPath service) {
    return catalog.isVisible(service) && instances(service).findAny().isPresent();
  }

  private Stream<ResourceRecord> records(ZPath service, DnsRecordType type) {
    // RFC 8482 §4.1: one record set is enough for ANY.
    if (type.equals(DnsRecordType.SRV) || type.equals(DnsRecordType.ANY)) {
      return instances(service).map(this::srv).distinct();
    }
    if (!List.of(DnsRecordType.A, DnsRecordType.AAAA, DnsRecordType.CNAME).contains(type)) {
      return Stream.empty();
    }
    if (instances(service).noneMatch(instance -> instance.host() instanceof Host.Ip)) {
      return instances(service)
          .limit(1)
          .map(instance -> ResourceRecord.cname(instance.host().text()));
    }
    return ofType(type, instances(service).flatMap(instance -> address(instance).stream()))
        .distinct();
  }

  private Stream<ServiceInstance> instances(ZPath service) {
    var paths = new ArrayList<>(catalog.children(service));
    Collections.shuffle(paths, ThreadLocalRandom.current());
    return catalog.instances(paths).filter(ServiceInstance::enabled);
  }

  private ResourceRecord srv(ServiceInstance instance) {
    ResourceRecord address = address(instance).orElse(null);
    String target =
        address == null
            ? instance.host().text()
            : HexFormat.of().formatHex(address.data().backingArray()) + ".addr." + domain;
    return ResourceRecord.srv(instance.port(), target, address);
  }

  private static Optional<ResourceRecord> address(ServiceInstance instance) {
    return instance.host() instanceof Host.Ip ip
        ? Optional.of(ResourceRecord.address(ip.address().getAddress()))
        : Optional.empty();
  }

  private static Stream<ResourceRecord> ofType(DnsRecordType type, Stream<ResourceRecord> records) {
    return records.filter(record -> type.equals(DnsRecordType.ANY) || type.equals(record.type()));
  }
}
