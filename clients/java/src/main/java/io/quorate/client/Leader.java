package io.quorate.client;

import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.support.Json;
import java.util.Optional;

/**
 * The current leader of a group, as elected through {@link Quorate#lead}.
 *
 * @param id the name under which the leader joined the group
 * @param data the data that it published, such as its address
 * @param fence its fencing token, which is greater than that of every previous leader
 */
public record Leader(String id, String data, long fence) {
  /** Reads the leader in the response for a group. */
  static Optional<Leader> of(Response group) {
    return Optional.ofNullable(group.json().get("leader"))
        .map(Json::object)
        .map(
            leader ->
                new Leader(
                    leader.get("id").toString(),
                    leader.getOrDefault("data", "").toString(),
                    Long.decode(leader.get("fence").toString())));
  }
}
