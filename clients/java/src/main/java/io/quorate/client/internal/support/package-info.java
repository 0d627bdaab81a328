/**
 * JSON, PEM files, clocks and threads. Depends on no other package of the client.
 *
 * <p>Internal: any release may change this package.
 */
package io.quorate.client.internal.support;
