/**
 * What operators and monitors see of the requests: the audit trail, the busiest paths and clients,
 * refused clients, measurements.
 */
@NullMarked
package io.quorate.server.monitoring;

import org.jspecify.annotations.NullMarked;
