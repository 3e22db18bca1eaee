// Serializes test messages with Apache Kafka's own classes. message-vectors.py runs it.
//
// Each input line is "message version". For each one that the jars on the class path know, the
// output has the rows "full" and "min" of protocol/messages/testdata/message_vectors.tsv, whose
// header defines both variants.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;

public final class MessageVectors {
  private static final List<String> CLASS_NAMES =
      List.of(
          "org.apache.kafka.common.message.%sData",
          "org.apache.kafka.common.message.%s",
          "org.apache.kafka.coordinator.group.generated.%s",
          "org.apache.kafka.coordinator.share.generated.%s",
          "org.apache.kafka.coordinator.transaction.generated.%s");

  private record WireField(boolean isTagged, boolean isNullable) {}

  private final short version;
  private final boolean isFull;
  private int counter = 0;

  private MessageVectors(short version, boolean isFull) {
    this.version = version;
    this.isFull = isFull;
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      short version = Short.parseShort(words[1]);
      Class<?> type = findClass(words[0]);
      if (type == null || schemaOf(type, version) == null) continue;
      for (String variant : List.of("full", "min")) {
        Object message = new MessageVectors(version, variant.equals("full")).struct(type);
        String bytes = serialize((Message) message, version);
        System.out.println(String.join("\t", words[0], words[1], variant, bytes));
      }
    }
  }

  private static Class<?> findClass(String message) {
    for (String pattern : CLASS_NAMES) {
      try {
        return Class.forName(String.format(pattern, message));
      } catch (ClassNotFoundException notInThisPackage) {
        continue;
      }
    }
    return null;
  }

  // Returns null if this release of Kafka does not have the version.
  private static Schema schemaOf(Class<?> type, short version) throws Exception {
    Schema[] schemas = (Schema[]) type.getField("SCHEMAS").get(null);
    return version < schemas.length ? schemas[version] : null;
  }

  private static String serialize(Message message, short version) {
    ObjectSerializationCache cache = new ObjectSerializationCache();
    ByteBuffer buffer = ByteBuffer.allocate(message.size(cache, version));
    message.write(new ByteBufferAccessor(buffer), cache, version);
    return HexFormat.of().formatHex(buffer.array());
  }

  // Schemas spell a name as group_id, and classes as groupId.
  private static String plain(String name) {
    return name.replace("_", "").toLowerCase(Locale.ROOT);
  }

  private Map<String, WireField> wireFields(Class<?> type) throws Exception {
    Map<String, WireField> fields = new HashMap<>();
    for (BoundField field : schemaOf(type, version).fields()) {
      if (field.def.type instanceof TaggedFields tags) {
        // Kafka 3.9 has no getter for this map.
        Field byNumber = TaggedFields.class.getDeclaredField("fields");
        byNumber.setAccessible(true);
        for (Object tag : ((Map<?, ?>) byNumber.get(tags)).values()) {
          String name = ((org.apache.kafka.common.protocol.types.Field) tag).name;
          fields.put(plain(name), new WireField(true, false));
        }
      } else {
        fields.put(plain(field.def.name), new WireField(false, field.def.type.isNullable()));
      }
    }
    return fields;
  }

  // The class gives the order of definition. The schema does not: it lists tagged fields last.
  private Object struct(Class<?> type) throws Exception {
    Object struct = type.getConstructor().newInstance();
    Map<String, WireField> present = wireFields(type);
    for (Field field : type.getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers())) continue;
      WireField wire = present.remove(plain(field.getName()));
      if (wire == null || (!isFull && wire.isTagged())) continue;
      field.setAccessible(true);
      if (isFull) {
        field.set(struct, fullValue(field.getGenericType()));
      } else if (wire.isNullable()) {
        field.set(struct, null);
      } else if (field.get(struct) instanceof Message) {
        field.set(struct, struct(field.getType()));
      } else if (field.get(struct) == null && Collection.class.isAssignableFrom(field.getType())) {
        field.set(struct, emptyCollection(field.getType()));
      }
    }
    if (!present.isEmpty()) throw new IllegalStateException(type + " lacks " + present.keySet());
    return struct;
  }

  @SuppressWarnings("unchecked")
  private static Collection<Object> emptyCollection(Class<?> type) throws Exception {
    if (type == List.class) return new ArrayList<>();
    return (Collection<Object>) type.getConstructor().newInstance();
  }

  private Object twoElements(Class<?> type, Type generic) throws Exception {
    Type element = ((ParameterizedType) generic).getActualTypeArguments()[0];
    Collection<Object> elements = emptyCollection(type);
    for (int i = 0; i < 2; i++) elements.add(fullValue(element));
    return elements;
  }

  private Object fullValue(Type generic) throws Exception {
    if (generic instanceof ParameterizedType) return twoElements(List.class, generic);
    Class<?> type = (Class<?>) generic;
    if (Collection.class.isAssignableFrom(type)) {
      return twoElements(type, type.getGenericSuperclass());
    }
    if (Message.class.isAssignableFrom(type)) return struct(type);
    int n = ++counter;
    byte[] bytes = {(byte) (n >> 8), (byte) n};
    return switch (type.getSimpleName()) {
      case "boolean", "Boolean" -> Boolean.TRUE;
      case "byte", "Byte" -> Byte.valueOf((byte) n);
      case "short", "Short" -> Short.valueOf((short) n);
      case "int", "Integer" -> Integer.valueOf(n);
      case "long", "Long" -> Long.valueOf(n);
      case "double", "Double" -> Double.valueOf(n + 0.5);
      case "String" -> "s" + n;
      case "Uuid" -> new Uuid(n, n + 1);
      case "byte[]" -> bytes;
      case "ByteBuffer" -> ByteBuffer.wrap(bytes);
      // Found by name, so that the package of the record classes may differ between releases.
      case "BaseRecords" ->
          Class.forName(type.getPackageName() + ".MemoryRecords")
              .getMethod("readableRecords", ByteBuffer.class)
              .invoke(null, ByteBuffer.wrap(bytes));
      default -> throw new IllegalStateException("No test value is defined for " + type);
    };
  }
}
