// What client.py does, by JDBC.
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

public class Client {
  static final int PAUSE_MS = 300;
  static long number = 0;

  static void complain(String word, SQLException error) {
    System.out.println(word + " " + error.getSQLState() + " " + error.getMessage().replaceAll("\\s+", " "));
  }

  static void work(Connection connection, String set, String local, String write, String read) throws SQLException, InterruptedException {
    Statement plain = connection.createStatement();
    try {
      plain.execute(set);
      System.out.println("set");
    } catch (SQLException error) {
      complain("unset", error);
    }
    PreparedStatement writing = connection.prepareStatement(write.replace("$1", "?"));
    PreparedStatement reading = connection.prepareStatement(read.replace("$1", "?"));
    while (true) {
      Thread.sleep(PAUSE_MS);
      if (++number % 2 == 0) {
        connection.setAutoCommit(false);
        plain.execute(local);
      }
      writing.setLong(1, number);
      writing.execute();
      connection.setAutoCommit(true);  // which commits
      System.out.println("wrote " + number);
      reading.setLong(1, number);
      StringBuilder answer = new StringBuilder();
      try (ResultSet rows = reading.executeQuery()) {
        while (rows.next()) answer.append(' ').append(rows.getString(1));
      }
      System.out.println("read " + number + answer);
    }
  }

  public static void main(String[] words) throws InterruptedException {
    while (true) {
      String word = "refused";
      try (Connection connection = DriverManager.getConnection(words[1], null, System.getenv("PGPASSWORD"))) {
        word = "error";
        work(connection, words[4], words[5], words[6], words[7]);
      } catch (SQLException error) {
        complain(word, error);
      }
      if (word.equals("refused")) Thread.sleep(1000);
    }
  }
}
