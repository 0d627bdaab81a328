package io.quorate.migration.http;

import io.quorate.config.MemberConfiguration;
import io.quorate.migration.etcd.EtcdFollower;
import io.quorate.migration.etcd.EtcdMigrationService;
import io.quorate.migration.etcd.GrpcConnector;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.protocol.http.connection.Https;
import io.quorate.server.Coordinator;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.storage.encryption.Encryption;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Wires the migration from etcd. */
@Configuration(proxyBeanMethods = false)
class EtcdMigrationConfiguration {
  @Bean(initMethod = "start", destroyMethod = "close")
  EtcdFollower etcdFollower(
      Coordinator coordinator,
      MemberConfiguration member,
      Https https,
      Encryption encryption,
      MigrationService migrations) {
    var follower =
        new EtcdFollower(
            coordinator, new GrpcConnector(https.credentials()), member.dataDir(), encryption);
    migrations.monitor().register(follower);
    return follower;
  }

  @Bean
  EtcdMigrationService etcdMigrations(Coordinator coordinator, Https https, ClusterAdmin cluster) {
    var connector = new GrpcConnector(https.credentials());
    return new EtcdMigrationService(
        coordinator, connector, connector.withoutCertificate(), () -> cluster.view().clusterId());
  }
}
