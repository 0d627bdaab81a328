/**
 * Service discovery as a view of znodes, with no state or command of its own. It depends on no
 * protocol. Start with {@link io.quorate.server.discovery.ServiceCatalog}.
 */
@NullMarked
package io.quorate.server.discovery;

import org.jspecify.annotations.NullMarked;
