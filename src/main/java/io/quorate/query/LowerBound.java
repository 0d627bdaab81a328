package io.quorate.query;

import io.quorate.query.Scope.ColumnRef;
import io.quorate.query.Scope.TableBinding;
import io.quorate.query.syntax.Expr;
import io.quorate.query.syntax.Expr.Call;
import io.quorate.query.syntax.Expr.ColumnName;
import io.quorate.query.value.SqlType;
import io.quorate.query.value.SqlValues;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lower bound of time or zxid that the conditions of a SELECT put on a table whose oldest rows
 * were dropped. It is compared with {@link Relation#newestDropped}. Not thread-safe.
 */
final class LowerBound {
  private static final Map<String, String> NEGATED_OPERATORS =
      Map.of("<", ">=", "<=", ">", ">", "<=", ">=", "<", "=", "<>", "<>", "=");

  /** The oldest rows that a condition selects. */
  private enum Reach {
    /** It has a lower bound, which excludes all dropped rows. */
    RETAINED,
    /** It has a lower bound, and rows above that may have been dropped. */
    DROPPED,
    /** It has no lower bound, so it asks only for what is retained. */
    UNBOUNDED
  }

  private static final Supplier<Reach> NONE = () -> Reach.UNBOUNDED;

  private final QueryCompiler compiler;
  private final Scope scope;
  private final TableBinding table;
  private final Supplier<Reach> reach;
  private boolean exists;

  LowerBound(
      QueryCompiler compiler,
      Scope scope,
      TableBinding table,
      List<Expr> conjuncts,
      @Nullable Expr having) {
    this.compiler = compiler;
    this.scope = scope;
    this.table = table;
    Supplier<Reach> ofRows = allOf(compileEach(conjuncts, false));
    Supplier<Reach> ofGroups = having == null ? NONE : compile(withoutExtremes(having), false);
    // A retained group may still lack the rows that WHERE asks for.
    this.reach = () -> ofRows.get() == Reach.UNBOUNDED ? ofGroups.get() : ofRows.get();
  }

  /** A bound on the newest or oldest row of a group is one on its rows. */
  private static Expr withoutExtremes(Expr expr) {
    if (!(expr instanceof Call call)) {
      return expr;
    }
    List<Expr> arguments = call.arguments().stream().map(LowerBound::withoutExtremes).toList();
    return List.of("min", "max").contains(call.function()) && arguments.size() == 1
        ? arguments.getFirst()
        : new Call(call.function(), arguments, call.distinct());
  }

  boolean exists() {
    return exists;
  }

  /** Needs a current row of the tables that are joined earlier, and replaces that of this table. */
  boolean admitsDroppedRows() {
    if (!exists) {
      return false;
    }
    table.row = table.relation::newestDropped;
    return reach.get() == Reach.DROPPED;
  }

  private List<Supplier<Reach>> compileEach(List<Expr> conditions, boolean isNegated) {
    return conditions.stream().map(condition -> compile(condition, isNegated)).toList();
  }

  private Supplier<Reach> compile(Expr condition, boolean isNegated) {
    if (!(condition instanceof Call call)) {
      return NONE;
    }
    String function = call.function();
    List<Expr> arguments = call.arguments();
    return switch (function) {
      case "not" -> compile(arguments.getFirst(), !isNegated);
      case "and", "or" -> {
        List<Supplier<Reach>> operands = compileEach(arguments, isNegated);
        yield function.equals("and") != isNegated ? allOf(operands) : anyOf(operands);
      }
      case "in" ->
          isNegated || arguments.get(1) instanceof Expr.Subquery ? NONE : inList(arguments);
      case "=", "<>", "<", "<=", ">", ">=" -> {
        String operator = isNegated ? NEGATED_OPERATORS.getOrDefault(function, function) : function;
        Expr left = arguments.get(0);
        Expr right = arguments.get(1);
        if (operator.equals("<>")) {
          yield NONE;
        }
        yield trendOf(left) != 0
            ? comparison(left, operator, right)
            : comparison(right, NestedLoopJoin.commute(operator), left);
      }
      default -> NONE;
    };
  }

  private Supplier<Reach> inList(List<Expr> arguments) {
    var comparisons = new ArrayList<Supplier<Reach>>();
    for (Expr value : arguments.subList(1, arguments.size())) {
      comparisons.add(comparison(arguments.getFirst(), "=", value));
    }
    return anyOf(comparisons);
  }

  private Supplier<Reach> comparison(Expr operand, String operator, Expr limit) {
    int trend = trendOf(operand);
    String rising = trend < 0 ? NestedLoopJoin.commute(operator) : operator;
    boolean isAggregate = GroupBy.containsAggregate(operand) || GroupBy.containsAggregate(limit);
    if (trend == 0 || rising.startsWith("<") || isAggregate) {
      return NONE;
    }
    scope.resetReferences();
    CompiledExpr bound = compiler.compile(limit, scope);
    boolean isJoinKey = operator.equals("=") && scope.referencedTables() != 0;
    if (isJoinKey || scope.referencedTables() >= table.bit()) {
      return NONE;
    }
    CompiledExpr dropped = compiler.compile(operand, scope);
    if (scope.referencedTables() >= 2 * table.bit()) {
      return NONE;
    }
    exists = true;
    boolean isStrict = rising.equals(">");
    return () -> {
      compiler.budget.chargeWork(1);
      Object newest = dropped.evaluate();
      Object value = bound.evaluate();
      Integer order = newest == null || value == null ? null : SqlValues.compare(newest, value);
      if (order == null) {
        return Reach.UNBOUNDED;
      }
      boolean admitsNewest = order == 0 ? !isStrict : Integer.signum(order) == trend;
      return admitsNewest ? Reach.DROPPED : Reach.RETAINED;
    };
  }

  /** Returns 1 if {@code expr} grows from older to newer rows, -1 if it falls, and otherwise 0. */
  private int trendOf(Expr expr) {
    if (expr instanceof ColumnName name) {
      boolean grows =
          scope.find(name) instanceof ColumnRef column
              && column.table() == table
              && table.relation.newestDropped(column.column()) != null;
      return grows ? 1 : 0;
    }
    if (!(expr instanceof Call call)) {
      return 0;
    }
    List<Expr> arguments = call.arguments();
    return switch (call.function()) {
      case "cast" -> keepsOrder(arguments.get(1)) ? trendOf(arguments.getFirst()) : 0;
      case "date_trunc" -> trendOf(arguments.get(1));
      case "+" -> Integer.signum(trendOf(arguments.get(0)) + trendOf(arguments.get(1)));
      case "-" -> Integer.signum(trendOf(arguments.get(0)) - trendOf(arguments.get(1)));
      default -> 0;
    };
  }

  private static boolean keepsOrder(Expr castType) {
    return castType instanceof Expr.Literal(String name)
        && SqlType.fromSqlName(name) instanceof SqlType type
        && (type.isNumber() || type == SqlType.TIMESTAMP);
  }

  /** The highest bound of a conjunction counts. */
  private static Supplier<Reach> allOf(List<Supplier<Reach>> operands) {
    return firstOf(List.of(Reach.RETAINED, Reach.DROPPED), Reach.UNBOUNDED, operands);
  }

  /** A disjunction misses rows if any of its operands does. */
  private static Supplier<Reach> anyOf(List<Supplier<Reach>> operands) {
    return firstOf(List.of(Reach.DROPPED, Reach.UNBOUNDED), Reach.RETAINED, operands);
  }

  private static Supplier<Reach> firstOf(
      List<Reach> precedence, Reach otherwise, List<Supplier<Reach>> operands) {
    return () -> {
      List<Reach> reaches = operands.stream().map(Supplier::get).toList();
      return precedence.stream().filter(reaches::contains).findFirst().orElse(otherwise);
    };
  }
}
