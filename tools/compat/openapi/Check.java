import java.io.File;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.ClusterApi;
import org.openapitools.client.api.LocksApi;
import org.openapitools.client.api.QueuesApi;
import org.openapitools.client.api.TransactionsApi;
import org.openapitools.client.api.WatchesApi;
import org.openapitools.client.api.ZnodesApi;
import org.openapitools.client.model.Condition;
import org.openapitools.client.model.FailedTransaction;
import org.openapitools.client.model.HeldLock;
import org.openapitools.client.model.LockRequest;
import org.openapitools.client.model.Operation;
import org.openapitools.client.model.Problem;
import org.openapitools.client.model.Transaction;
import org.openapitools.client.model.TransactionAnswer;

/** Uses the generated Java client against the member at the URL in the first argument. */
public final class Check {
  private static final String TEXT = "/java/a b+c";

  private interface Call {
    void run() throws ApiException;
  }

  public static void main(String[] arguments) throws Exception {
    ApiClient client = new ApiClient().setBasePath(arguments[0]).setReadTimeout(60_000);
    values(new ZnodesApi(client));
    transactions(new TransactionsApi(client));
    locks(new LocksApi(client));
    String events =
        new WatchesApi(client).watch(TEXT, "1s", null, null, null, "data", "snapshot", null);
    expect(true, events.contains("green"));
    expect(List.of(), new QueuesApi(client).takeItems("/java/queue", null, null, null, null));
    expect(1, new ClusterApi(client).cluster(null).getMembers().size());
  }

  private static void values(ZnodesApi znodes) throws Exception {
    znodes.putText(TEXT, null, null, null, true, null, null, null, null, null, null, "blue");
    expect("blue", znodes.readText(TEXT, null, null, null, null, null, null, null));
    expect("blue", znodes.readNode(TEXT, null, null, null, null, null, null, null).getData());

    byte[] bytes = {0, (byte) 0xff, '"'};
    File file = Files.write(Files.createTempFile("value", ""), bytes).toFile();
    znodes.put("/java/bytes", null, null, null, null, null, null, null, null, null, null, file);
    File read = znodes.read("/java/bytes", null, null, null, null, null, null, null);
    expect(true, Arrays.equals(bytes, Files.readAllBytes(read.toPath())));
    Files.delete(file.toPath());
    Files.delete(read.toPath());

    expect(
        List.of("a b+c", "bytes"),
        znodes
            .listChildren("/java", null, null, null, null, null, null, null, null, null)
            .getChildren());
    String absent =
        rejected(404, () -> znodes.readStat("/java/absent", null, null, null, null, null, null));
    expect("NONODE", Problem.fromJson(absent).getCode());
  }

  private static void transactions(TransactionsApi transactions) throws Exception {
    Transaction transaction =
        new Transaction()
            .addIfItem(new Condition().path(TEXT).version(0))
            .addThenItem(new Operation().set(TEXT).data("green"))
            .addThenItem(new Operation().create("/java/new"))
            .addElseItem(new Operation().get(TEXT));
    expect(true, transactions.transact(transaction, null, null, null, null).getSucceeded());
    TransactionAnswer again = transactions.transact(transaction, null, null, null, null);
    expect(false, again.getSucceeded());
    expect("green", again.getResults().get(0).getData());

    Transaction twice = new Transaction().addThenItem(new Operation().create("/java/new"));
    String conflict = rejected(409, () -> transactions.transact(twice, null, null, null, null));
    expect("NODEEXISTS", FailedTransaction.fromJson(conflict).getCode());
  }

  private static void locks(LocksApi locks) throws ApiException {
    LockRequest request = new LockRequest().owner("java").ttl("40s");
    HeldLock held = locks.lock("/java/lock", null, null, request);
    expect(true, held.getFence().startsWith("0x"));
    rejected(409, () -> locks.lock("/java/lock", null, null, request));
    HeldLock waiter = locks.lock("/java/lock", "wait=1", null, request);
    expect(1, waiter.getAhead());
    locks.unlock(held.getSession().getToken(), "/java/lock");
    expect(
        waiter.getPlace(),
        locks.readLock("/java/lock", null, null, null, null, null).getHolders().get(0).getPlace());
  }

  /** Returns the body of the error. */
  private static String rejected(int status, Call call) {
    try {
      call.run();
    } catch (ApiException e) {
      expect(status, e.getCode());
      return e.getResponseBody();
    }
    throw new AssertionError("expected status " + status);
  }

  private static void expect(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw new AssertionError("expected " + expected + ", got " + actual);
    }
  }
}
