// Clients RECORD WAY=URL...: what `clients` does, by JDBC.
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;

public class Clients {
  static final int TIMES = Integer.parseInt(System.getenv().getOrDefault("TIMES", "1"));
  static final int BUSY = 8 * TIMES, IDLE = 2 * TIMES, PAUSE_MS = 100 * TIMES, AGAIN_MS = 50;

  static void session(FileOutputStream record, String way, String url, String name) throws IOException, InterruptedException {
    Connection connection = null;
    String woken = "";
    Thread.sleep((long) (Math.random() * PAUSE_MS));
    while (true) {
      Thread.sleep(PAUSE_MS);
      if (name.startsWith("idle") && woken.equals(woken = Files.readString(Path.of("/run/wake")))) continue;
      long began = System.currentTimeMillis();
      int failed = 0;
      while (true) {
        try {
          if (connection == null) connection = DriverManager.getConnection(url);
          try (Statement statement = connection.createStatement()) {
            statement.execute("INSERT INTO visits DEFAULT VALUES");
          }
          break;
        } catch (SQLException error) {
          System.out.println(way + " " + name + (connection == null ? " connect: " : " statement: ") + error.getMessage());
          if (connection != null) failed++;
          try (Connection broken = connection) {
            connection = null;
          } catch (SQLException closed) {
            System.out.println(closed.getMessage());
          }
          Thread.sleep(AGAIN_MS);
        }
      }
      long now = System.currentTimeMillis();
      record.write(String.format(Locale.ROOT, "%s %s %.3f %.3f %d%n", way, name, now / 1e3, (now - began) / 1e3, failed).getBytes());
    }
  }

  public static void main(String[] words) throws IOException {
    FileOutputStream record = new FileOutputStream(words[0], true);
    for (int i = 1; i < words.length; i++) {
      String[] way = words[i].split("=", 2);
      for (int number = 0; number < BUSY + IDLE; number++) {
        String name = number < BUSY ? "busy" + number : "idle" + (number - BUSY);
        new Thread(() -> {
          try {
            session(record, way[0], way[1], name);
          } catch (IOException | InterruptedException error) {
            throw new IllegalStateException(error);
          }
        }).start();
      }
    }
  }
}
