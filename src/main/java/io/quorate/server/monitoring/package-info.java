/** Request observability: the audit log, the busiest paths and clients, and metrics. */
@NullMarked
package io.quorate.server.monitoring;

import org.jspecify.annotations.NullMarked;
