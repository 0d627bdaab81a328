package io.quorate.protocol.http.calls;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.CallCancellation;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.server.overload.RequestClass;

/**
 * A call that has been admitted.
 *
 * @param account holds its memory until its response has been sent or has failed
 */
record Call(
    int id,
    ApiRequest request,
    CallRoutes.CallRoute route,
    RequestClass requestClass,
    CallCancellation cancellation,
    ClientMemoryBudget.Account account) {}
