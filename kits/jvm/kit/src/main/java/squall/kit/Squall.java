package squall.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.JsonSerializer;
import com.google.gson.annotations.SerializedName;
import java.io.BufferedReader;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.zip.CRC32;

/** Connects a Raft on the JVM to Squall. The guide is docs/processes.md. */
public final class Squall {
  private static final JsonSerializer<Enum<?>> LOWER_CASE =
      (value, type, context) -> new JsonPrimitive(value.name().toLowerCase(Locale.ROOT));

  static final Gson JSON =
      new GsonBuilder()
          .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
          .registerTypeHierarchyAdapter(Enum.class, LOWER_CASE)
          .disableHtmlEscaping()
          .create();

  /** What software says of itself. docs/reference/process.md explains the fields. */
  public record About(
      @SerializedName("package") String name,
      List<Feature> has,
      boolean connections,
      List<String> setAside) {}

  /** What software may have beyond the Raft of the paper's figure 2. */
  public enum Feature {
    PRE_VOTE,
    CHECK_QUORUM,
    READ_INDEX,
    SNAPSHOTS
  }

  private record Question(
      long instance,
      long step,
      long now,
      String input,
      int from,
      boolean reconnected,
      String body,
      long request,
      String command) {}

  private record Answer(
      long step, JsonArray effects, Node.State state, String panic, String traceback) {}

  private record Instance(Host host, Node node) {}

  private Squall() {}

  /** Hosts nodes until Squall ends. */
  public static void serve(About about, BiFunction<Host, Boot, Node> boot) throws IOException {
    var questions = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    var answers = new FileOutputStream(FileDescriptor.in);
    JsonObject hello = JSON.toJsonTree(about).getAsJsonObject();
    hello.addProperty("squall", 1);
    hello.addProperty("build", build());
    answers.write((hello + "\n").getBytes(UTF_8));

    Map<Long, Instance> instances = new HashMap<>();
    for (String line = questions.readLine(); line != null; line = questions.readLine()) {
      Question question = JSON.fromJson(line, Question.class);
      if (question.input.equals("stop")) {
        instances.remove(question.instance);
        continue;
      }

      Answer answer;
      try {
        if (question.input.equals("boot")) {
          Host host = new Host();
          Node node = boot.apply(host, JSON.fromJson(line, Boot.class));
          instances.put(question.instance, new Instance(host, node));
        }
        answer = step(instances.get(question.instance), question);
      } catch (RuntimeException | AssertionError error) {
        var traceback = new StringWriter();
        error.printStackTrace(new PrintWriter(traceback));
        answer = new Answer(question.step, null, null, firstCause(error), traceback.toString());
      }
      answers.write((JSON.toJson(answer) + "\n").getBytes(UTF_8));
    }
  }

  private static Answer step(Instance instance, Question question) {
    instance.host.now = question.now;
    if (question.reconnected) {
      instance.node.reconnected(question.from);
    }
    switch (question.input) {
      case "receive" -> instance.node.receive(question.from, question.body);
      case "wake" -> instance.node.wake();
      case "propose" -> instance.node.propose(question.request, question.command);
      case "read" -> instance.node.read(question.request);
      default -> {}
    }

    Answer answer =
        new Answer(question.step, instance.host.effects, instance.node.state(), null, null);
    instance.host.effects = new JsonArray();
    return answer;
  }

  private static String firstCause(Throwable error) {
    if (error.getCause() != null) {
      return firstCause(error.getCause());
    }
    StackTraceElement[] stack = error.getStackTrace();
    return stack.length == 0 ? error.toString() : error + " at " + stack[0];
  }

  /** A checksum of the code on the class path, and of a source file that is run directly. */
  private static String build() throws IOException {
    var checksum = new CRC32();
    String source = System.getProperty("jdk.launcher.sourcefile");
    if (source != null) {
      checksum.update(Files.readAllBytes(Path.of(source)));
    }

    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      if (!Files.exists(Path.of(entry))) {
        continue;
      }
      try (var files = Files.walk(Path.of(entry).toRealPath())) {
        var code = files.filter(file -> file.toString().matches(".*[.](class|jar)"));
        for (Path file : code.filter(Files::isRegularFile).sorted().toList()) {
          checksum.update(Files.readAllBytes(file));
        }
      }
    }
    return Long.toHexString(checksum.getValue());
  }
}
