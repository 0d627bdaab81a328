package io.quorate.query;

import io.quorate.query.syntax.Parser;
import io.quorate.query.syntax.Statement;
import io.quorate.query.value.JsonDocument;
import io.quorate.query.value.SqlValues;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** An SQL query and the values of its parameters. The entry point of the SQL engine. */
public record Query(String sql, List<@Nullable Object> parameters) {

  /**
   * The result of a query.
   *
   * @param rows the rows, each with one value per column: a Long, Double, String, Boolean, {@link
   *     java.time.Instant}, {@link java.time.Duration}, {@link io.quorate.state.tree.Bytes}, {@link
   *     JsonDocument} or null
   * @param truncated whether rows were omitted because of the row or memory limit, or may be
   *     missing because of {@code historyGap}
   * @param historyGap a message for the user if the history does not reach back to a lower bound of
   *     time or zxid; otherwise null
   * @param bytes the estimated heap size of the rows
   */
  public record Result(
      List<Column> columns,
      List<@Nullable Object[]> rows,
      boolean truncated,
      @Nullable String historyGap,
      long bytes) {}

  /**
   * Parses, compiles and executes the query on the calling thread, which needs a stack of {@link
   * #STACK_BYTES}.
   *
   * @param arrivalNanos the {@link System#nanoTime} from which the timeout counts
   * @param mayContinue polled every few hundred rows; false aborts the query
   * @throws QueryException if the query is invalid, is denied, exceeds a limit or is aborted
   */
  public Result execute(
      QuerySource source, QueryLimits limits, long arrivalNanos, LongPredicate mayContinue) {
    var budget = new QueryBudget(limits, arrivalNanos, mayContinue, System::nanoTime);
    Statement statement = Parser.parse(sql, parameters);
    var compiler = new QueryCompiler(new Tables(source, budget), budget, source.now());
    Relation relation = compiler.compileStatement(statement, null);
    if (relation instanceof RowSorter sorter) {
      sorter.limitTo(limits.maxRows() + 1L);
    }
    var rows = new ArrayList<@Nullable Object[]>();
    long[] bytes = {0};
    QueryBudget.MemoryAccount memory = budget.newAccount();
    int width = relation.columns().size();
    boolean isComplete =
        relation.forEach(
            List.of(),
            row -> {
              var values = new @Nullable Object[width];
              for (int i = 0; i < width; i++) {
                values[i] = row.get(i);
              }
              long rowBytes = SqlValues.estimateBytes(values);
              if (rows.size() == limits.maxRows()
                  || !rows.isEmpty() && !budget.hasCapacityForResult(bytes[0] + rowBytes)) {
                return false;
              }
              memory.add(rowBytes);
              bytes[0] += rowBytes;
              rows.add(values);
              return true;
            });
    String gap =
        compiler.missesDroppedRows ? ChangesTable.describeGap(source.view().state()) : null;
    return new Result(relation.columns(), rows, !isComplete || gap != null, gap, bytes[0]);
  }

  /** Stack size for a query thread. A maximally nested query overflows the default stack. */
  public static final long STACK_BYTES = 16 << 20;
}
