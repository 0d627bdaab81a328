package io.quorate.query;

import io.quorate.query.Relation.Comparison;
import io.quorate.query.Relation.Filter;
import io.quorate.query.Relation.Row;
import io.quorate.query.Relation.Sink;
import io.quorate.query.Scope.ColumnRef;
import io.quorate.query.Scope.TableBinding;
import io.quorate.query.syntax.Expr;
import io.quorate.query.syntax.Expr.Call;
import io.quorate.query.syntax.Expr.ColumnName;
import io.quorate.query.syntax.QueryException;
import io.quorate.query.syntax.Statement.JoinType;
import io.quorate.query.syntax.Statement.Select;
import io.quorate.query.syntax.Statement.TableRef;
import io.quorate.query.value.SqlType;
import io.quorate.query.value.SqlValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes the FROM and WHERE clauses of one SELECT as a left-deep nested-loop join, in the order
 * in which the tables are written. Each predicate is evaluated as soon as the rows that it
 * references are available.
 *
 * <p>An inner table is accessed by index lookup where it supports one, such as a znode by path.
 * Otherwise it is scanned once into a hash table (hash join).
 */
final class NestedLoopJoin {
  private static final Row NULL_ROW = column -> null;

  private final QueryCompiler compiler;
  private final Scope scope;
  private final QueryBudget budget;
  private final List<JoinStep> steps = new ArrayList<>();

  /** Predicates that reference no table of this SELECT. */
  private final List<CompiledExpr> constantPredicates = new ArrayList<>();

  /** One for each step. */
  private final List<LowerBound> lowerBounds = new ArrayList<>();

  private static final class JoinStep {
    final TableBinding table;
    final boolean isLeftJoin;

    /** Predicates that reference only this table. */
    final List<CompiledExpr> localPredicates = new ArrayList<>();

    /** The remaining ON predicates of a LEFT JOIN. If no row satisfies them, a null row is used. */
    final List<CompiledExpr> onPredicates = new ArrayList<>();

    final List<CompiledExpr> wherePredicates = new ArrayList<>();
    final List<Filter> filters = new ArrayList<>();
    final List<CompiledExpr> buildKeys = new ArrayList<>();
    final List<CompiledExpr> probeKeys = new ArrayList<>();

    /** Whether the filters reference outer rows, so that each outer row needs an index lookup. */
    boolean usesLookup;

    boolean hasMatch;
    @Nullable Map<List<@Nullable Object>, List<Row>> hashTable;
    final QueryBudget.MemoryAccount memory;

    JoinStep(TableBinding table, boolean isLeftJoin, QueryBudget budget) {
      this.memory = budget.newAccount();
      this.table = table;
      this.isLeftJoin = isLeftJoin;
    }
  }

  NestedLoopJoin(QueryCompiler compiler, Select select, Scope scope) {
    this.compiler = compiler;
    this.scope = scope;
    this.budget = compiler.budget;
    for (int i = 0; i < select.from().size(); i++) {
      boolean isLeftJoin = select.from().get(i).joinType() == JoinType.LEFT;
      steps.add(new JoinStep(scope.tables().get(i), isLeftJoin, budget));
    }
    for (int i = 0; i < steps.size(); i++) {
      TableRef source = select.from().get(i);
      for (Expr expr : source.on()) {
        if (steps.get(i).isLeftJoin) {
          addOnPredicate(expr, steps.get(i));
        } else {
          addWherePredicate(expr);
        }
      }
    }
    select.where().forEach(this::addWherePredicate);
    for (JoinStep step : steps) {
      lowerBounds.add(
          new LowerBound(compiler, scope, step.table, conditionsOn(step, select), select.having()));
    }
  }

  /** The ON clause of a LEFT JOIN restricts only its own table. */
  private List<Expr> conditionsOn(JoinStep step, Select select) {
    var conditions = new ArrayList<>(select.where());
    for (JoinStep other : steps) {
      if (other == step || !other.isLeftJoin) {
        conditions.addAll(select.from().get(other.table.index).on());
      }
    }
    return conditions;
  }

  boolean hasLowerBound(TableBinding table) {
    return lowerBounds.get(table.index).exists();
  }

  private void addOnPredicate(Expr expr, JoinStep step) {
    scope.resetReferences();
    CompiledExpr condition = compiler.compile(expr, scope);
    if (scope.referencedTables() >= 2 * step.table.bit()) {
      throw QueryException.invalid(
          "the ON clause of " + step.table.alias + " references a table that is joined later");
    }
    (scope.referencedTables() == step.table.bit() ? step.localPredicates : step.onPredicates)
        .add(condition);
    pushDown(expr, step);
  }

  private void addWherePredicate(Expr expr) {
    scope.resetReferences();
    CompiledExpr condition = compiler.compile(expr, scope);
    long used = scope.referencedTables();
    if (used == 0) {
      constantPredicates.add(condition);
      return;
    }
    JoinStep step = steps.get(63 - Long.numberOfLeadingZeros(used));
    (used == step.table.bit() && !step.isLeftJoin ? step.localPredicates : step.wherePredicates)
        .add(condition);
    if (!step.isLeftJoin) {
      pushDown(expr, step);
    }
  }

  /** Pushes a predicate down to the table scan, or else uses it as a hash join key, if possible. */
  private void pushDown(Expr expr, JoinStep step) {
    scope.resetReferences();
    List<Comparison> anyOf = comparisons(expr, step.table);
    if (anyOf != null && scope.referencedTables() == 0) {
      step.filters.add(new Filter(anyOf));
    } else if (anyOf != null
        && anyOf.stream().allMatch(comparison -> isIndexed(comparison, step))) {
      step.filters.add(new Filter(anyOf));
      step.usesLookup = true;
    } else if (expr instanceof Call call && call.function().equals("=")) {
      key(call.arguments().get(0), call.arguments().get(1), step);
      key(call.arguments().get(1), call.arguments().get(0), step);
    }
  }

  private static boolean isIndexed(Comparison comparison, JoinStep step) {
    return comparison.operator().equals("=") && step.table.relation.isIndexed(comparison.column());
  }

  private void key(Expr buildExpr, Expr probeExpr, JoinStep step) {
    scope.resetReferences();
    CompiledExpr buildKey = compiler.compile(buildExpr, scope);
    boolean isLocal = scope.referencedTables() == step.table.bit();
    CompiledExpr probeKey = isLocal ? compileIfOuter(probeExpr, step.table) : null;
    if (probeKey != null && supportsHashJoin(buildKey.type(), probeKey.type())) {
      step.buildKeys.add(buildKey);
      step.probeKeys.add(probeKey);
    }
  }

  /** Whether equal values of the two types always have equal hash keys. */
  private static boolean supportsHashJoin(SqlType build, SqlType probe) {
    return build != SqlType.JSON && (build == probe || (build.isNumber() && probe.isNumber()));
  }

  /**
   * Converts a predicate to a disjunction of column comparisons. Returns null if it has another
   * form.
   */
  private @Nullable List<Comparison> comparisons(Expr expr, TableBinding table) {
    if (!(expr instanceof Call call)) {
      return null;
    }
    List<Expr> arguments = call.arguments();
    var comparisons = new ArrayList<Comparison>();
    switch (call.function()) {
      case "or" -> {
        for (Expr operand : arguments) {
          List<Comparison> nested = comparisons(operand, table);
          if (nested == null) {
            return null;
          }
          comparisons.addAll(nested);
        }
      }
      case "in" -> {
        for (Expr operand : arguments.subList(1, arguments.size())) {
          if (operand instanceof Expr.Subquery
              || !addComparison(comparisons, "=", arguments.get(0), operand, table)) {
            return null;
          }
        }
      }
      case "like" -> {
        if (arguments.size() > 2
            || !addComparison(comparisons, "like", arguments.get(0), arguments.get(1), table)) {
          return null;
        }
      }
      case "=", "<", "<=", ">", ">=" -> {
        String operator = call.function();
        if (!addComparison(comparisons, operator, arguments.get(0), arguments.get(1), table)
            && !addComparison(
                comparisons, commute(operator), arguments.get(1), arguments.get(0), table)) {
          return null;
        }
      }
      default -> {
        return null;
      }
    }
    return comparisons;
  }

  static String commute(String operator) {
    return switch (operator.charAt(0)) {
      case '<' -> operator.replace('<', '>');
      case '>' -> operator.replace('>', '<');
      default -> operator;
    };
  }

  private boolean addComparison(
      List<Comparison> comparisons, String operator, Expr column, Expr value, TableBinding table) {
    ColumnRef columnRef = column instanceof ColumnName name ? scope.find(name) : null;
    if (columnRef == null || columnRef.table() != table) {
      return false;
    }
    CompiledExpr compiledValue = compileIfOuter(value, table);
    if (compiledValue == null) {
      return false;
    }
    comparisons.add(new Comparison(columnRef.column(), operator, compiledValue));
    return true;
  }

  /**
   * Compiles {@code expr} if it references only tables before {@code table}; otherwise returns
   * null.
   */
  private @Nullable CompiledExpr compileIfOuter(Expr expr, TableBinding table) {
    long previouslyUsed = scope.referencedTables();
    scope.resetReferences();
    CompiledExpr compiled = compiler.compile(expr, scope);
    boolean isOuterOnly = scope.referencedTables() < table.bit();
    if (!isOuterOnly) {
      scope.resetReferences();
    }
    scope.addReferences(previouslyUsed);
    return isOuterOnly ? compiled : null;
  }

  // Execution

  /**
   * Enumerates the joined rows.
   *
   * @param onRow called when every table has a current row; returns false to stop
   */
  boolean forEach(BooleanSupplier onRow) {
    for (JoinStep step : steps) {
      step.memory.clear();
      step.hashTable = null;
    }
    return !allTrue(constantPredicates) || joinFrom(0, onRow);
  }

  private boolean joinFrom(int stepIndex, BooleanSupplier onRow) {
    if (stepIndex == steps.size()) {
      return onRow.getAsBoolean();
    }
    JoinStep step = steps.get(stepIndex);
    if (lowerBounds.get(stepIndex).admitsDroppedRows()) {
      compiler.missesDroppedRows = true;
    }
    step.hasMatch = false;
    boolean shouldContinue =
        matchingRows(
            step,
            stepIndex == 0 || step.usesLookup,
            row -> {
              step.table.row = row;
              if (!allTrue(step.onPredicates)) {
                return true;
              }
              step.hasMatch = true;
              return !allTrue(step.wherePredicates) || joinFrom(stepIndex + 1, onRow);
            });
    if (shouldContinue && step.isLeftJoin && !step.hasMatch) {
      step.table.row = NULL_ROW;
      return !allTrue(step.wherePredicates) || joinFrom(stepIndex + 1, onRow);
    }
    return shouldContinue;
  }

  private static boolean allTrue(List<CompiledExpr> conditions) {
    for (CompiledExpr condition : conditions) {
      if (!condition.isTrue()) {
        return false;
      }
    }
    return true;
  }

  private boolean matchingRows(JoinStep step, boolean shouldScan, Sink sink) {
    if (shouldScan) {
      return scan(step, sink);
    }
    Map<List<@Nullable Object>, List<Row>> hashTable = step.hashTable;
    if (hashTable == null) {
      hashTable = buildHashTable(step);
      step.hashTable = hashTable;
    }
    long mark = budget.mark();
    for (Row row : hashTable.getOrDefault(key(step.probeKeys), List.of())) {
      budget.chargeRow();
      if (!sink.accept(row)) {
        return false;
      }
      budget.reset(mark);
    }
    return true;
  }

  private boolean scan(JoinStep step, Sink sink) {
    return step.table.relation.forEach(
        step.filters,
        row -> {
          step.table.row = row;
          return !allTrue(step.localPredicates) || sink.accept(row);
        });
  }

  private Map<List<@Nullable Object>, List<Row>> buildHashTable(JoinStep step) {
    var hashTable = new HashMap<List<@Nullable Object>, List<Row>>();
    scan(
        step,
        row -> {
          List<@Nullable Object> key = key(step.buildKeys);
          if (!key.contains(null)) { // a null key never matches
            var values = new @Nullable Object[step.table.relation.columns().size()];
            step.table.referencedColumns.stream()
                .forEach(column -> values[column] = row.get(column));
            step.memory.add(SqlValues.estimateBytes(values) + Aggregates.ENTRY_OVERHEAD_BYTES);
            hashTable.computeIfAbsent(key, unused -> new ArrayList<>()).add(Row.of(values));
          }
          return true;
        });
    return hashTable;
  }

  private static List<@Nullable Object> key(List<CompiledExpr> expressions) {
    var values = new @Nullable Object[expressions.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = SqlValues.hashKey(expressions.get(i).evaluate());
    }
    return Arrays.asList(values);
  }
}
