package io.quorate.clients;

/** How the requests of a scenario's players reach the members. */
enum Envelope {
  /** As calls over {@code /calls}, which is the libraries' default. */
  WEBSOCKET,
  /** Over plain HTTP, because the players select it. */
  HTTP,
  /** Over plain HTTP, because the proxy refuses the upgrade of {@code /calls}. */
  REFUSED;

  /** Returns the players' option {@code transport}. */
  String transportOption() {
    return this == HTTP ? "http" : "websocket";
  }
}
