package io.quorate.spring;

import io.quorate.client.Holding;

/**
 * Published when this application becomes the leader of a group listed in {@code quorate.lead}.
 * Listeners run on the group's dedicated thread, and may block it for as long as the application is
 * the leader. If one throws, the application resigns, and rejoins the election with a backoff.
 *
 * @param group the path of the group
 * @param leadership the handle whose writes carry the leader's fencing token
 */
public record BecameLeader(String group, Holding leadership) {}
