package org.springframework.cloud.zookeeper.discovery;

import java.util.Map;

/**
 * Stands in for the payload class that an instance's JSON names. The real library would add its
 * auto-configuration to every test; {@code tools/compat/spring-cloud/run} tests against it.
 */
public record ZookeeperInstance(String id, String name, Map<String, String> metadata) {}
