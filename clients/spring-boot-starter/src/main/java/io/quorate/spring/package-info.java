/**
 * The Spring Boot starter for Quorate. {@code QuorateAutoConfiguration} creates the beans. An
 * application uses the client bean, {@link io.quorate.spring.Elections} and the events {@link
 * io.quorate.spring.BecameLeader} and {@link io.quorate.spring.LeadershipLost}. {@code
 * spring.config.import=quorate:} starts at {@code ConfigImportResolver}.
 */
@NullMarked
package io.quorate.spring;

import org.jspecify.annotations.NullMarked;
