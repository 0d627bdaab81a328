import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;

/** Opens the README's watch, changes the znode, and exits when the event has arrived. */
public class WatchCheck implements WebSocket.Listener {
  private final BlockingQueue<String> fragments = new LinkedBlockingQueue<>();

  public static void main(String[] arguments) throws Exception {
    var listener = new WatchCheck();
    HttpClient client = HttpClient.newHttpClient();
    URI watch = URI.create("ws://localhost:8080/watch?path=/colour&include=data");
    client.newWebSocketBuilder().buildAsync(watch, listener).join();
    String received = listener.fragments.take(); // confirms the subscription

    client.send(
        HttpRequest.newBuilder(URI.create("http://localhost:8080/znodes/colour"))
            .PUT(HttpRequest.BodyPublishers.ofString("green"))
            .build(),
        HttpResponse.BodyHandlers.discarding());

    while (!received.contains("green")) {
      received += listener.fragments.take();
    }
    System.out.println(received);
  }

  @Override
  public CompletionStage<?> onText(WebSocket socket, CharSequence text, boolean last) {
    fragments.add(text.toString());
    socket.request(1);
    return null;
  }
}
