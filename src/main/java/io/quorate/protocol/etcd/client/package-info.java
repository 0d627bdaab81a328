/**
 * A blocking client of etcd's gRPC API, limited to the calls of a live migration. Its signatures
 * use the types of the key space, so that callers depend on neither protobuf nor Vert.x.
 */
@NullMarked
package io.quorate.protocol.etcd.client;

import org.jspecify.annotations.NullMarked;
