package io.quorate.browser;

import io.quorate.testing.ClientIdentity;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.TestWebSocket;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Drives one page of a headless Chromium over the DevTools protocol. Not thread-safe.
 *
 * <p>Source: <a href="https://chromedevtools.github.io/devtools-protocol/">the protocol
 * reference</a>. The Page, Runtime, Log, Input, Emulation, DOM and Browser domains are used.
 */
final class Chromium implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(120);

  /** The legacy codes, by which the code editor recognizes these keys. */
  private static final Map<String, Integer> KEY_CODES = Map.of("Tab", 9, "Enter", 13, "Escape", 27);

  private final Process process;
  private final TestWebSocket socket;
  private final Listener listener;
  private int lastId;

  private Chromium(Process process, TestWebSocket socket, Listener listener) {
    this.process = process;
    this.socket = socket;
    this.listener = listener;
  }

  /**
   * Starts a browser that keeps its profile and output under {@code dir}. Chromium's headless shell
   * needs less CPU time, so only a run with {@code quorate.campaigns} prefers the full browser.
   */
  static Chromium start(Path dir) throws IOException, InterruptedException {
    Path program =
        Prerequisite.findOnPath("chromium-headless-shell")
            .filter(shell -> !Boolean.getBoolean("quorate.campaigns"))
            .or(Prerequisite::findBrowser)
            .orElseThrow();
    return launch(program, dir, Map.of());
  }

  /** Starts a browser that trusts the client's CA and presents its certificate. */
  static Chromium startAs(Path dir, ClientIdentity client)
      throws IOException, InterruptedException {
    BrowserCertificates.install(client, dir, dir.resolve("profile"));
    return launch(Prerequisite.findBrowser().orElseThrow(), dir, Map.of("HOME", dir.toString()));
  }

  private static Chromium launch(Path program, Path dir, Map<String, String> environment)
      throws IOException, InterruptedException {
    Path profile = dir.resolve("profile");
    ProcessBuilder builder =
        new ProcessBuilder(
                program.toString(),
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-quic",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                // Without these, most CPU time goes to a new renderer process for each page, to
                // the browser's own UI, and to drawing animations in software.
                "--process-per-site",
                "--renderer-process-limit=1",
                "--disable-site-isolation-trials",
                "--disable-features=InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup",
                "--force-prefers-reduced-motion",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank")
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("chromium.out").toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    try {
      HttpClient client = HttpClient.newHttpClient();
      var listener = new Listener();
      URI page = pageUri(client, awaitDebugPort(process, profile, dir));
      var socket = TestWebSocket.open(client.newWebSocketBuilder(), page, listener::onMessage);
      socket.closeStatus().whenComplete((status, error) -> listener.cancelPending());
      var chromium = new Chromium(process, socket, listener);
      listener.onUnloadPrompt = () -> Thread.startVirtualThread(chromium::acceptPrompt);
      for (String domain : List.of("Page", "Runtime", "Log", "Performance")) {
        chromium.call(domain + ".enable", Map.of());
      }
      return chromium;
    } catch (IOException | InterruptedException | RuntimeException e) {
      kill(process);
      throw e;
    }
  }

  private static int awaitDebugPort(Process process, Path profile, Path dir) throws IOException {
    Path file = profile.resolve("DevToolsActivePort");
    Awaitility.await("Chromium's debug port")
        .atMost(START_TIMEOUT)
        .pollInterval(Waits.SLOW_POLL)
        .until(
            () ->
                !process.isAlive() || (Files.exists(file) && Files.readAllLines(file).size() > 1));
    if (!process.isAlive()) {
      throw new IllegalStateException(
          "Chromium did not start; output:\n" + Files.readString(dir.resolve("chromium.out")));
    }
    return Integer.parseInt(Files.readAllLines(file).getFirst());
  }

  private static URI pageUri(HttpClient client, int port) throws IOException, InterruptedException {
    HttpRequest list =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/json/list")).build();
    for (JsonNode target :
        JSON.readTree(client.send(list, HttpResponse.BodyHandlers.ofString()).body())) {
      if (target.path("type").asString().equals("page")) {
        return URI.create(target.path("webSocketDebuggerUrl").asString());
      }
    }
    throw new IllegalStateException("Chromium has no page target");
  }

  /**
   * Collects command responses and logged errors. The JDK client calls it with one message at a
   * time.
   */
  private static final class Listener {
    final Map<Integer, CompletableFuture<JsonNode>> pending = new ConcurrentHashMap<>();
    final List<String> log = new CopyOnWriteArrayList<>();
    final AtomicInteger unloadPrompts = new AtomicInteger();
    volatile Runnable onUnloadPrompt = () -> {};

    void cancelPending() {
      pending.values().forEach(response -> response.cancel(false));
    }

    void onMessage(String text) {
      JsonNode message = JSON.readTree(text);
      CompletableFuture<JsonNode> response = pending.remove(message.path("id").asInt(0));
      if (response != null) {
        response.complete(message);
        return;
      }
      JsonNode params = message.path("params");
      switch (message.path("method").asString("")) {
        case "Runtime.exceptionThrown" -> log.add(params.path("exceptionDetails").toString());
        case "Log.entryAdded" -> {
          JsonNode entry = params.path("entry");
          if (entry.path("level").asString("").equals("error")) {
            log.add(entry.toString());
          }
        }
        case "Page.javascriptDialogOpening" -> {
          if (params.path("type").asString("").equals("beforeunload")) {
            unloadPrompts.incrementAndGet();
            onUnloadPrompt.run();
          }
        }
        default -> {}
      }
    }
  }

  private void acceptPrompt() {
    var unused = send("Page.handleJavaScriptDialog", Map.of("accept", true));
  }

  private synchronized CompletableFuture<JsonNode> send(String method, Map<String, ?> params) {
    int id = ++lastId;
    var response = new CompletableFuture<JsonNode>();
    listener.pending.put(id, response);
    var message = new LinkedHashMap<String, Object>();
    message.put("id", id);
    message.put("method", method);
    message.put("params", params);
    socket.send(JSON.writeValueAsString(message));
    return response;
  }

  private JsonNode call(String method, Map<String, ?> params) {
    CompletableFuture<JsonNode> response = send(method, params);
    try {
      JsonNode reply = response.get(RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      if (reply.has("error")) {
        throw new IllegalStateException(method + ": " + reply.path("error"));
      }
      return reply.path("result");
    } catch (ExecutionException | TimeoutException e) {
      throw new IllegalStateException(method + " received no response", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /**
   * Returns and clears the errors that the browser has logged, such as exceptions and failed
   * requests.
   */
  List<String> drainErrors() {
    var all = new ArrayList<>(listener.log);
    listener.log.clear();
    return all;
  }

  /** Returns the CPU time that the page's main thread has used for scripts, layout and painting. */
  Duration cpuTime() {
    for (JsonNode metric : call("Performance.getMetrics", Map.of()).path("metrics")) {
      if (metric.path("name").asString().equals("ThreadTime")) {
        return Duration.ofMillis(Math.round(metric.path("value").asDouble() * 1_000));
      }
    }
    throw new IllegalStateException("Chromium reports no ThreadTime metric");
  }

  void open(URI address) {
    // Forces a new document even if only the URL fragment differs.
    leave();
    call("Page.navigate", Map.of("url", address.toString()));
    await("location.href !== 'about:blank' && document.readyState === 'complete'");
  }

  /** Leaves the page, and returns whether it asked for confirmation first. */
  boolean promptsOnLeaving() {
    int before = listener.unloadPrompts.get();
    leave();
    return listener.unloadPrompts.get() > before;
  }

  private void leave() {
    call("Page.navigate", Map.of("url", "about:blank"));
    // After a prompt, the response can precede the navigation, which would then cancel the next.
    await("location.href === 'about:blank' && document.readyState === 'complete'");
  }

  /** Sets the viewport size and the colour scheme. {@code phone} turns on mobile emulation. */
  void setViewport(int width, int height, boolean phone, boolean dark) {
    call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", phone));
    call(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"))));
  }

  /** Runs JavaScript statements as the body of an async function and returns its result. */
  JsonNode run(String statements) {
    JsonNode result =
        call(
            "Runtime.evaluate",
            Map.of(
                "expression",
                "(async () => {" + statements + "\n})()",
                "awaitPromise",
                true,
                "returnByValue",
                true,
                "userGesture",
                true));
    if (result.has("exceptionDetails")) {
      throw new AssertionError(
          result.path("exceptionDetails").path("exception").path("description").asString("")
              + "\nin: "
              + statements);
    }
    return result.path("result").path("value");
  }

  /**
   * Returns an expression's value as a string, retrying until the elements that it refers to exist.
   */
  String text(String expression) {
    return await("[String(" + expression + ")]").path(0).asString();
  }

  /** Polls until the expression is truthy and returns its value. */
  JsonNode await(String expression) {
    return await(expression, Duration.ofSeconds(20));
  }

  JsonNode await(String expression, Duration timeout) {
    JsonNode value =
        run(
            """
            const deadline = performance.now() + %d;
            for (;;) {
              let value;
              try { value = %s; } catch { value = null; }
              if (value) return value instanceof Node || value;
              if (performance.now() > deadline) return null;
              await new Promise((resolve) => setTimeout(resolve, 20));
            }"""
                .formatted(timeout.toMillis(), expression));
    if (value.isNull() || value.isMissingNode()) {
      throw new AssertionError(
          "timed out waiting for: "
              + expression
              + "\npage text:\n"
              + text("document.body.innerText"));
    }
    return value;
  }

  void click(String selector) {
    await("!document.querySelector(" + JSON.writeValueAsString(selector) + ").closest('[inert]')");
    run("document.querySelector(" + JSON.writeValueAsString(selector) + ").click();");
  }

  /** Presses the mouse twice at the centre of an element, and awaits {@code between} in between. */
  void doubleClick(String selector, String between) {
    JsonNode box =
        await(
            "document.querySelector("
                + JSON.writeValueAsString(selector)
                + ").getBoundingClientRect().toJSON()");
    double x = box.path("x").asDouble() + box.path("width").asDouble() / 2;
    double y = box.path("y").asDouble() + box.path("height").asDouble() / 2;
    // The events carry their own times, 200 ms apart, however busy the machine is.
    double seconds = System.currentTimeMillis() / 1000.0;
    clickAt(x, y, seconds);
    await(between);
    clickAt(x, y, seconds + 0.2);
  }

  private void clickAt(double x, double y, double seconds) {
    for (String type : List.of("mousePressed", "mouseReleased")) {
      call(
          "Input.dispatchMouseEvent",
          Map.of(
              "type",
              type,
              "x",
              x,
              "y",
              y,
              "button",
              "left",
              "clickCount",
              1,
              "timestamp",
              seconds));
    }
  }

  /** Types into the focused element. */
  void type(String text) {
    call("Input.insertText", Map.of("text", text));
  }

  /**
   * Presses a non-printing key.
   *
   * @param key a {@code KeyboardEvent.key} value
   */
  void press(String key) {
    for (String kind : List.of("rawKeyDown", "keyUp")) {
      call(
          "Input.dispatchKeyEvent",
          Map.of(
              "type",
              kind,
              "key",
              key,
              "code",
              key,
              "windowsVirtualKeyCode",
              KEY_CODES.getOrDefault(key, 0)));
    }
  }

  /** Saves subsequent downloads in a directory. */
  void setDownloadDirectory(Path directory) {
    call(
        "Browser.setDownloadBehavior",
        Map.of("behavior", "allow", "downloadPath", directory.toString()));
  }

  /** Selects a file or a directory in a file input. */
  void selectFile(String selector, Path file) {
    int document = call("DOM.getDocument", Map.of()).path("root").path("nodeId").asInt();
    int input =
        call("DOM.querySelector", Map.of("nodeId", document, "selector", selector))
            .path("nodeId")
            .asInt();
    call("DOM.setFileInputFiles", Map.of("nodeId", input, "files", List.of(file.toString())));
  }

  /** Drops a file or a directory on the centre of an element. */
  void drop(String selector, Path file) {
    JsonNode centre =
        run(
            "const box = document.querySelector("
                + JSON.writeValueAsString(selector)
                + ").getBoundingClientRect(); return [box.x + box.width / 2, box.y + box.height /"
                + " 2];");
    for (String type : List.of("dragEnter", "dragOver", "drop")) {
      call(
          "Input.dispatchDragEvent",
          Map.of(
              "type",
              type,
              "x",
              centre.path(0),
              "y",
              centre.path(1),
              "data",
              Map.of(
                  "items", List.of(), "files", List.of(file.toString()), "dragOperationsMask", 1)));
    }
  }

  /**
   * Saves a screenshot, but only if {@code quorate.campaigns} is set: screenshots are for manual
   * review and take 1/6 of the browser's time.
   */
  void screenshot(Path file) {
    if (!Boolean.getBoolean("quorate.campaigns")) {
      return;
    }
    byte[] png =
        Base64.getDecoder()
            .decode(
                call("Page.captureScreenshot", Map.of("format", "png")).path("data").asString());
    try {
      Files.write(file, png);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Closes the browser gracefully, which leaves a clean profile, then kills any remaining process.
   */
  @Override
  public void close() {
    try {
      call("Browser.close", Map.of());
      process.waitFor(5, TimeUnit.SECONDS);
    } catch (IllegalStateException e) {
      // The browser exited before it responded.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    socket.close();
    kill(process);
  }

  /** Kills the process and its descendants, and no other process. */
  private static void kill(Process process) {
    List<ProcessHandle> all =
        Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
    all.forEach(ProcessHandle::destroyForcibly);
    try {
      process.waitFor(10, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
