package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.StreamedDocument;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.security.auth.CallerView;
import io.quorate.server.discovery.ServiceCatalog;
import io.quorate.server.history.PinnedStates;
import io.quorate.server.overload.WorkAdmission;
import io.quorate.state.State;
import io.quorate.state.tree.Bytes;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import tools.jackson.core.JsonGenerator;

/**
 * A {@link ServiceListing} with the hash of its JSON as its ETag. A large one is written twice: to
 * the hash, and then to the client as a {@link StreamedDocument}.
 */
final class ListingRepresentation implements ViewReader.Representation {
  private static final int MAX_BUFFERED_BYTES = 256 << 10;

  private final String etag;
  private final Supplier<Response> response;

  /**
   * @param catalogs returns the services of a state that the caller may see
   * @param listings returns a new listing with the same content each time
   */
  ListingRepresentation(
      State state,
      Function<State, ServiceCatalog> catalogs,
      Supplier<ServiceListing> listings,
      PinnedStates pinnedStates) {
    var hash = new EtagHash();
    var buffer = new ByteArrayOutputStream();
    boolean isBuffered = true;
    ServiceCatalog catalog = catalogs.apply(state);
    ServiceListing listing = listings.get();
    try (JsonGenerator json = Json.MAPPER.createGenerator(buffer)) {
      while (listing.writeNext(json, catalog)) {
        json.flush(); // the hashed chunks must not depend on the generator's buffer
        if (buffer.size() > MAX_BUFFERED_BYTES) {
          hash.add(Bytes.wrap(buffer.toByteArray()));
          buffer.reset();
          isBuffered = false;
        }
        WorkAdmission.yieldCpu();
      }
    }
    Bytes rest = Bytes.wrap(buffer.toByteArray());
    etag = hash.add(rest).toString();
    response =
        isBuffered
            ? () -> Response.of(200).bytes(rest, Api.JSON)
            : () ->
                Response.of(200).stream(
                    Api.JSON, new Streamed(pinnedStates, state, catalogs, listings.get()));
  }

  @Override
  public String etag() {
    return etag;
  }

  @Override
  public Response toResponse() {
    return response.get();
  }

  private static final class Streamed extends StreamedDocument {
    private final Function<State, ServiceCatalog> catalogs;
    private final ServiceListing listing;

    Streamed(
        PinnedStates pinnedStates,
        State state,
        Function<State, ServiceCatalog> catalogs,
        ServiceListing listing) {
      super(pinnedStates, CallerView.of(state, List.of()));
      this.catalogs = catalogs;
      this.listing = listing;
    }

    @Override
    protected boolean writeNext(JsonGenerator json, List<CallerView> views) {
      CallerView view = views.getFirst();
      return listing.writeNext(json, catalogs.apply(view.state().withTree(view.unfilteredTree())));
    }
  }
}
