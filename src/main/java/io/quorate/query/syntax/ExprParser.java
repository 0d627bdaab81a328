package io.quorate.query.syntax;

import io.quorate.query.syntax.Expr.Call;
import io.quorate.query.syntax.Expr.Literal;
import io.quorate.query.syntax.Tokenizer.Kind;
import io.quorate.query.syntax.Tokenizer.Token;
import io.quorate.query.value.SqlType;
import io.quorate.query.value.SqlValues;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A recursive-descent parser for SQL expressions, from OR (lowest precedence) down to column names
 * and literals. Also binds the query parameters. Not thread-safe.
 */
final class ExprParser {
  /** Limit on the nesting of statements and expressions, since parsing and execution recurse. */
  private static final int MAX_DEPTH = 50;

  /** Limit on chained binary operators, since a chain forms a tree of the same depth. */
  private static final int MAX_OPERATORS = 2_000;

  private static final Set<String> COMPARISONS = Set.of("=", "<>", "!=", "<", "<=", ">", ">=");

  /** Keywords that cannot start an expression. */
  private static final Set<String> RESERVED_WORDS =
      Set.of(
          "from", "where", "group", "having", "order", "union", "select", "join", "on", "and",
          "or");

  private final Parser parser;
  private final List<@Nullable Object> parameters;
  private int parameterIndex;

  /** The levels that enclose the current token. The outermost statement is level 0. */
  private int depth = -1;

  private int operatorCount;

  ExprParser(Parser parser, List<@Nullable Object> parameters) {
    this.parser = parser;
    this.parameters = parameters;
  }

  void requireAllParametersUsed() {
    if (parameterIndex < parameters.size()) {
      throw QueryException.invalid(
          "the query has "
              + parameterIndex
              + " ? placeholders, but "
              + parameters.size()
              + " parameters were supplied");
    }
  }

  void enterNesting() {
    if (++depth > MAX_DEPTH) {
      throw QueryException.invalid("the query is nested more than " + MAX_DEPTH + " levels deep");
    }
  }

  void leaveNesting() {
    depth--;
  }

  /** Counts one operator of a chain such as {@code a + b + c} against the limit. */
  void countOperator() {
    if (++operatorCount > MAX_OPERATORS) {
      throw QueryException.invalid("the query has more than " + MAX_OPERATORS + " operators");
    }
  }

  /** Parses an expression inside another one. */
  private Expr parseNested() {
    enterNesting();
    Expr expr = parseExpr();
    leaveNesting();
    return expr;
  }

  /** Parses an expression at the current level, such as that of a clause. */
  Expr parseExpr() {
    Expr first = parseAnd();
    if (!parser.peek().is("or")) {
      return first;
    }
    var operands = new ArrayList<>(List.of(first));
    while (parser.accept("or")) {
      operands.add(parseAnd());
    }
    return new Call("or", operands, false);
  }

  private Expr parseAnd() {
    Expr first = parseNot();
    if (!parser.peek().is("and")) {
      return first;
    }
    var operands = new ArrayList<>(List.of(first));
    while (parser.accept("and")) {
      operands.add(parseNot());
    }
    return new Call("and", operands, false);
  }

  private Expr parseNot() {
    if (!parser.accept("not")) {
      return parsePredicate();
    }
    enterNesting();
    Expr expr = Call.of("not", parseNot());
    leaveNesting();
    return expr;
  }

  private Expr parsePredicate() {
    Expr left = parseAdditive();
    String symbol = parser.peek().text();
    if (parser.peek().kind() == Kind.SYMBOL && COMPARISONS.contains(symbol)) {
      parser.consume();
      return Call.of(symbol.equals("!=") ? "<>" : symbol, left, parseAdditive());
    }
    if (parser.accept("is")) {
      boolean isNegated = parser.accept("not");
      Expr predicate = parseIs(left);
      return isNegated ? Call.of("not", predicate) : predicate;
    }
    boolean isNegated = parser.accept("not");
    Expr condition = parseLikeBetweenIn(left);
    if (condition == null) {
      if (isNegated) {
        throw parser.expected("LIKE, IN or BETWEEN");
      }
      return left;
    }
    return isNegated ? Call.of("not", condition) : condition;
  }

  private Expr parseIs(Expr left) {
    if (parser.accept("null")) {
      return Call.of("is null", left);
    }
    if (parser.accept("distinct")) {
      parser.expect("from");
      return Call.of("not", Call.of("is same", left, parseAdditive()));
    }
    boolean isTrue = parser.accept("true");
    if (!isTrue && !parser.accept("false")) {
      throw parser.expected("NULL, TRUE, FALSE or DISTINCT FROM");
    }
    return Call.of("is same", left, new Literal(isTrue));
  }

  private @Nullable Expr parseLikeBetweenIn(Expr left) {
    if (parser.accept("like") || parser.accept("ilike")) {
      String function = parser.peek(-1).text();
      Expr pattern = parseAdditive();
      return parser.accept("escape")
          ? Call.of(function, left, pattern, parseAdditive())
          : Call.of(function, left, pattern);
    }
    if (parser.accept("between")) {
      Expr low = parseAdditive();
      parser.expect("and");
      return Call.of("and", Call.of(">=", left, low), Call.of("<=", left, parseAdditive()));
    }
    if (!parser.accept("in")) {
      return null;
    }
    parser.expect("(");
    if (isAtSubquery()) {
      Expr subquery = parseSubquery();
      return Call.of("in", left, subquery);
    }
    var operands = new ArrayList<>(List.of(left));
    do {
      operands.add(parseNested());
    } while (parser.accept(","));
    parser.expect(")");
    return new Call("in", operands, false);
  }

  private boolean isAtSubquery() {
    return parser.peek().is("select") || parser.peek().is("with");
  }

  /** Parses a subquery after its opening parenthesis. */
  private Expr parseSubquery() {
    var subquery = new Expr.Subquery(parser.parseStatement());
    parser.expect(")");
    return subquery;
  }

  private Expr parseAdditive() {
    Expr left = parseMultiplicative();
    while (parser.peek().is("+") || parser.peek().is("-") || parser.peek().is("||")) {
      countOperator();
      left = Call.of(parser.consume().text(), left, parseMultiplicative());
    }
    return left;
  }

  private Expr parseMultiplicative() {
    Expr left = parseUnary();
    while (parser.peek().is("*") || parser.peek().is("/") || parser.peek().is("%")) {
      countOperator();
      left = Call.of(parser.consume().text(), left, parseUnary());
    }
    return left;
  }

  private Expr parseUnary() {
    if (parser.accept("-")) {
      enterNesting();
      Expr expr = parseUnary();
      leaveNesting();
      return expr instanceof Literal literal && literal.value() instanceof Long number
          ? new Literal(-number)
          : Call.of("-", new Literal(0L), expr);
    }
    parser.accept("+");
    return parsePostfix();
  }

  /** Parses a value with postfix JSON accessors and casts: {@code json->'a'}, {@code x::text}. */
  private Expr parsePostfix() {
    Expr expr = parsePrimary();
    while (true) {
      if (parser.accept("::")) {
        countOperator();
        expr = Call.of("cast", expr, parseType());
      } else if (parser.peek().is("->") || parser.peek().is("->>")) {
        countOperator();
        expr = Call.of(parser.consume().text(), expr, parsePrimary());
      } else {
        return expr;
      }
    }
  }

  private Expr parseType() {
    Token name = parser.consume();
    SqlType type = name.kind() == Kind.WORD ? SqlType.fromSqlName(name.text()) : null;
    if (type == null) {
      throw QueryException.invalid(
          name.describe()
              + " is not a type; expected one of: text, bigint, double, boolean, timestamp");
    }
    if (parser.accept("(")) { // the length of a varchar, which is ignored
      parseRowCount();
      parser.expect(")");
    }
    return new Literal(type.sqlName());
  }

  private Expr parsePrimary() {
    Token token = parser.peek();
    return switch (token.kind()) {
      case STRING -> new Literal(parser.consume().text());
      case NUMBER -> new Literal(parseNumber(parser.consume()));
      case QUOTED_IDENTIFIER -> parseColumnName();
      case WORD -> parseKeywordOrName(token);
      case SYMBOL -> {
        if (parser.accept("?")) {
          yield new Literal(nextParameter());
        }
        parser.expect("(");
        if (isAtSubquery()) {
          yield parseSubquery();
        }
        Expr expr = parseNested();
        parser.expect(")");
        yield expr;
      }
      case END -> throw parser.expected("an expression");
    };
  }

  private Expr parseKeywordOrName(Token word) {
    boolean isBeforeString = parser.peek(1).kind() == Kind.STRING;
    switch (word.text()) {
      case "null", "true", "false" -> {
        parser.consume();
        return new Literal(word.is("null") ? null : (Object) word.is("true"));
      }
      case "case" -> {
        parser.consume();
        return parseCase();
      }
      case "cast" -> {
        if (parser.peek(1).is("(")) {
          parser.consume();
          parser.consume();
          Expr expr = parseNested();
          parser.expect("as");
          Expr cast = Call.of("cast", expr, parseType());
          parser.expect(")");
          return cast;
        }
      }
      case "exists" -> {
        if (parser.peek(1).is("(")) {
          parser.consume();
          parser.consume();
          return Call.of("exists", parseSubquery());
        }
      }
      case "interval" -> {
        if (isBeforeString) {
          parser.consume();
          return new Literal(parseInterval(parser.consume().text()));
        }
      }
      case "timestamp", "date" -> {
        if (isBeforeString) {
          parser.consume();
          return new Literal(parseTimestamp(parser.consume().text()));
        }
      }
      case "current_timestamp" -> {
        parser.consume();
        return Call.of("now");
      }
      default -> {
        if (RESERVED_WORDS.contains(word.text())) {
          throw parser.expected("an expression");
        }
      }
    }
    return parser.peek(1).is("(") ? parseCall() : parseColumnName();
  }

  private Expr parseColumnName() {
    String name = parser.consume().text();
    if (!parser.accept(".")) {
      return new Expr.ColumnName(null, name);
    }
    Token column = parser.consume();
    if (column.kind() != Kind.WORD && column.kind() != Kind.QUOTED_IDENTIFIER) {
      throw QueryException.invalid("expected a column name after " + name + ".");
    }
    return new Expr.ColumnName(name, column.text());
  }

  private Expr parseCall() {
    String function = parser.consume().text();
    parser.expect("(");
    var arguments = new ArrayList<Expr>();
    boolean distinct = parser.accept("distinct");
    if (parser.accept("*")) {
      if (!function.equals("count")) {
        throw QueryException.invalid("* is only allowed as an argument in count(*)");
      }
    } else if (!parser.peek().is(")")) {
      do {
        arguments.add(parseNested());
      } while (parser.accept(","));
    } else if (function.equals("count")) {
      throw parser.expected("* or an expression");
    }
    parser.expect(")");
    return new Call(function, arguments, distinct);
  }

  /**
   * Parses CASE into a call whose arguments are condition and result pairs, then the ELSE value.
   */
  private Expr parseCase() {
    Expr operand = parser.peek().is("when") ? null : parseNested();
    var arguments = new ArrayList<Expr>();
    while (parser.accept("when")) {
      Expr condition = parseNested();
      arguments.add(operand == null ? condition : Call.of("=", operand, condition));
      parser.expect("then");
      arguments.add(parseNested());
    }
    if (arguments.isEmpty()) {
      throw parser.expected("WHEN");
    }
    arguments.add(parser.accept("else") ? parseNested() : new Literal(null));
    parser.expect("end");
    return new Call("case", arguments, false);
  }

  /** Parses a row count: a non-negative integer literal or a parameter. */
  long parseRowCount() {
    Token token = parser.peek();
    Object value = null;
    if (token.kind() == Kind.NUMBER) {
      value = parseNumber(parser.consume());
    } else if (parser.accept("?")) {
      value = SqlValues.convert(nextParameter(), SqlType.BIGINT);
    }
    if (value instanceof Long count && count >= 0) {
      return count;
    }
    throw QueryException.invalid(
        "expected a row count, found "
            + token.describe()
            + " at character "
            + (token.offset() + 1));
  }

  private @Nullable Object nextParameter() {
    if (parameterIndex >= parameters.size()) {
      throw QueryException.invalid(
          "the query has more ? placeholders than the "
              + parameters.size()
              + " parameters supplied");
    }
    return parameters.get(parameterIndex++);
  }

  private static Object parseNumber(Token token) {
    String text = token.text();
    try {
      if (text.startsWith("0x") || text.startsWith("0X")) {
        return Long.parseLong(text.substring(2), 16);
      }
      return text.chars().allMatch(Character::isDigit)
          ? (Object) Long.valueOf(text)
          : Double.valueOf(text);
    } catch (NumberFormatException e) {
      throw Tokenizer.syntaxError("invalid number " + text, token.offset());
    }
  }

  private static Duration parseInterval(String text) {
    Duration interval = SqlValues.parseInterval(text);
    if (interval == null) {
      throw QueryException.invalid(
          "expected an interval such as '15 minutes', found '" + text + "'");
    }
    return interval;
  }

  private static Instant parseTimestamp(String text) {
    Instant timestamp = SqlValues.parseTimestamp(text);
    if (timestamp == null) {
      throw QueryException.invalid(
          "expected a timestamp such as '2026-12-01' or '2026-12-01T10:00:00Z', found '"
              + text
              + "'");
    }
    return timestamp;
  }
}
