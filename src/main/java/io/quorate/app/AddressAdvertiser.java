package io.quorate.app;

import io.quorate.config.AdvertiseConfiguration;
import io.quorate.config.MemberAddress;
import io.quorate.config.MemberConfiguration;
import io.quorate.server.cluster.AdvertisedAddresses;
import io.quorate.server.cluster.ClusterAdmin;
import java.net.InetAddress;
import java.util.Objects;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.stereotype.Component;

/** Tells the cluster where clients reach this member, before its HTTP and etcd ports open. */
@Component
final class AddressAdvertiser {
  AddressAdvertiser(MemberConfiguration member, ServerProperties http, ClusterAdmin cluster) {
    AdvertiseConfiguration advertise = member.advertise();
    String replicationHost =
        member.cluster().all().stream()
            .filter(address -> address.id() == member.id())
            .map(MemberAddress::host)
            .findFirst()
            .orElse("localhost");
    InetAddress httpAddress = Objects.requireNonNullElse(http.getAddress(), member.listen());
    cluster.advertise(
        new AdvertisedAddresses(
            advertise.hostFor(httpAddress, replicationHost),
            advertise.hostFor(member.listen(), replicationHost),
            advertise.etcdUrls()));
  }
}
