package io.quorate.protocol.http.exchange;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.swagger.v3.oas.annotations.media.Schema;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Binds a JSON request object to the record that describes it in the OpenAPI document. Thread-safe.
 *
 * <p>{@link Schema} gives a field's name, range and maximum length. An absent or null field is null
 * if its component is {@link Nullable}, and otherwise empty, false or 0; a {@code long} is
 * required. A {@link JsonNode} component gets the field as it is, for a handler that parses it
 * itself. {@link JsonIgnoreProperties} names the fields of a response that may be sent back,
 * without effect.
 */
public final class JsonRecords {
  private static final ClassValue<Binding> BINDINGS =
      new ClassValue<>() {
        @Override
        protected Binding computeValue(Class<?> type) {
          JsonIgnoreProperties ignored = type.getAnnotation(JsonIgnoreProperties.class);
          return new Binding(
              BeanUtils.getResolvableConstructor(type),
              Arrays.stream(type.getRecordComponents()).map(JsonRecords::field).toList(),
              ignored == null ? List.of() : List.of(ignored.value()),
              new ConcurrentHashMap<>());
        }
      };

  private JsonRecords() {}

  /** Restricts a field to some kinds of its object, such as the operations of a transaction. */
  @Target(ElementType.RECORD_COMPONENT)
  @Retention(RetentionPolicy.RUNTIME)
  public @interface For {
    String[] value();
  }

  /** Passes an integer to the parser of a string field, such as a size, as text. */
  @Target(ElementType.RECORD_COMPONENT)
  @Retention(RetentionPolicy.RUNTIME)
  public @interface OrInteger {}

  private record Binding(
      Constructor<?> constructor,
      List<Field> fields,
      List<String> ignored,
      Map<String, Set<String>> namesByKind) {}

  private record Field(
      String name, List<String> kinds, Function<JsonNode, @Nullable Object> reader) {}

  /** Parses and binds a body. Rejects unknown fields, so that a typo is not silently ignored. */
  public static <R extends Record> R read(byte[] body, Class<R> type) {
    return read(JsonFields.parse(body), "the body", type);
  }

  /**
   * @param description names the object in errors
   */
  public static <R extends Record> R read(JsonNode object, String description, Class<R> type) {
    requireFields(object, description, type);
    return bind(object, type);
  }

  /** Like {@link #read(JsonNode, String, Class)}, but accepts only the fields of one kind. */
  public static <R extends Record> R read(
      JsonNode object, String description, Class<R> type, String kind) {
    JsonFields.requireObject(object, description, names(type, kind));
    return bind(object, type);
  }

  /** Binds an object whose field names the caller checks. */
  public static <R extends Record> R bind(JsonNode object, Class<R> type) {
    Binding binding = BINDINGS.get(type);
    Object[] values = binding.fields.stream().map(field -> field.reader.apply(object)).toArray();
    return type.cast(BeanUtils.instantiateClass(binding.constructor, values));
  }

  public static void requireFields(
      JsonNode object, String description, Class<? extends Record> type) {
    if (object instanceof ObjectNode fields) {
      fields.remove(BINDINGS.get(type).ignored);
    }
    JsonFields.requireObject(object, description, names(type));
  }

  public static Set<String> names(Class<? extends Record> type) {
    return BINDINGS.get(type).fields.stream().map(Field::name).collect(Collectors.toSet());
  }

  /** Returns the names of the fields that are {@link For} this kind or named after it. */
  public static Set<String> names(Class<? extends Record> type, String kind) {
    Binding binding = BINDINGS.get(type);
    return binding.namesByKind.computeIfAbsent(
        kind,
        unused ->
            binding.fields.stream()
                .filter(field -> field.name.equals(kind) || field.kinds.contains(kind))
                .map(Field::name)
                .collect(Collectors.toUnmodifiableSet()));
  }

  private static Field field(RecordComponent component) {
    Schema schema = component.getAccessor().getAnnotation(Schema.class);
    String name = schema == null || schema.name().isEmpty() ? component.getName() : schema.name();
    For kinds = component.getAnnotation(For.class);
    boolean isNullable = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
    Function<JsonNode, @Nullable Object> reader = reader(component, name, schema);
    return new Field(
        name,
        kinds == null ? List.of() : List.of(kinds.value()),
        object -> isNullable && !object.hasNonNull(name) ? null : reader.apply(object));
  }

  private static Function<JsonNode, @Nullable Object> reader(
      RecordComponent component, String name, @Nullable Schema schema) {
    Class<?> type = component.getType();
    if (type == String.class) {
      int maxChars = schema == null ? Integer.MAX_VALUE : schema.maxLength();
      boolean allowsInteger = component.isAnnotationPresent(OrInteger.class);
      return object ->
          allowsInteger && object.path(name).isIntegralNumber()
              ? object.path(name).asString()
              : JsonFields.text(object, name, "", maxChars);
    }
    if (type == int.class || type == Integer.class) {
      int min = limit(schema == null ? "" : schema.minimum(), Integer.MIN_VALUE);
      int max = limit(schema == null ? "" : schema.maximum(), Integer.MAX_VALUE);
      return object -> JsonFields.number(object, name, 0, min, max);
    }
    if (type == long.class || type == Long.class) {
      return object -> JsonFields.requireLong(object, name);
    }
    if (type == boolean.class || type == Boolean.class) {
      return object -> JsonFields.flag(object, name, false);
    }
    if (type == Map.class) {
      return object -> JsonFields.textMap(object, name);
    }
    if (type == Duration.class) {
      return object -> JsonFields.duration(object, name).orElse(null);
    }
    if (type.isAssignableFrom(JsonNode.class)) {
      return object -> object.path(name);
    }
    return object -> read(object.path(name), '"' + name + '"', type.asSubclass(Record.class));
  }

  private static int limit(String declared, int defaultValue) {
    return declared.isEmpty() ? defaultValue : Integer.parseInt(declared);
  }
}
