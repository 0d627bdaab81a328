import io.quorate.cli.Cli;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Runs a release's CLI once per line of standard input, whose arguments are separated by tabs. A
 * line with NUL and the exit status follows each command's output.
 */
final class CliRunner {
  public static void main(String[] unused) throws IOException {
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    System.setIn(InputStream.nullInputStream());
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      int status = Cli.run(null, line.split("\t"));
      System.out.println("\0" + status);
    }
    System.exit(0);
  }
}
