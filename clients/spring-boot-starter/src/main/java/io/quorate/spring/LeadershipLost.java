package io.quorate.spring;

/**
 * Published when this application loses the leadership of a group, because it resigns, is shutting
 * down or cannot reach the cluster. The event precedes the election of another leader, so a
 * listener must stop the leader's work immediately. It may be published twice for one loss.
 *
 * @param group the path of the group
 */
public record LeadershipLost(String group) {}
