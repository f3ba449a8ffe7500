package dev.millrace;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * Writes commands into a table of PostgreSQL, in the transaction of the caller. A relay sends each
 * committed row once, and a rolled-back one never. It is immutable, and makes no call to the
 * broker.
 *
 * <p>Each command returns the id of its row. It throws a {@link MillraceException} with {@link
 * ErrorCode#INVALID_ARGUMENT} if the connection commits automatically, or if the relay would refuse
 * an option. The client's codec seals the variables that it names, and the relay's offloads large
 * ones.
 */
public final class Outbox {
  /** PostgreSQL cuts names at 63 bytes, and that of the index has 4 more. */
  private static final Pattern TABLE =
      Pattern.compile("([a-z_][a-z0-9_]{0,62}\\.)?[a-z_][a-z0-9_]{0,58}");

  private final MillraceClient client;
  private final String table;

  private Outbox(MillraceClient client, String table) {
    this.client = client;
    this.table = table;
  }

  /** Writes into {@code millrace_outbox}, with the mapper and the tenant of this client. */
  public static Outbox of(MillraceClient client) {
    return new Outbox(client, "millrace_outbox");
  }

  /**
   * A copy for another table: small letters, digits and {@code _}, perhaps after a schema and a
   * dot.
   */
  public Outbox withTable(String name) {
    OutboxOptions.expect(
        TABLE.matcher(name).matches(),
        "a table such as 'app.outbox', in small letters, but got '" + name + "'");
    return new Outbox(client, name);
  }

  /**
   * The SQL that creates the table if it is missing, for your migrations. It needs PostgreSQL 13.
   */
  public String schema() {
    var index = '"' + table.substring(table.indexOf('.') + 1) + "_due\"";
    return OutboxSql.schema(quotedTable(), index);
  }

  /**
   * Enqueues a job without a debounce. Its delay counts from now, and its {@code keepId} is at
   * least 10 minutes.
   */
  public UUID enqueue(Connection transaction, NewJob<?> job) throws SQLException {
    return insert(
        transaction,
        "job",
        job.request.getType(),
        job.input,
        OutboxOptions.of(Defaults.fill(job), job.tenantOr(client.tenant(null))));
  }

  /**
   * Starts an instance by its process id, without tags and request id. It gets the tag {@code
   * outbox:} and the id of the row.
   */
  public UUID createInstance(Connection transaction, NewInstance instance) throws SQLException {
    return insert(
        transaction,
        "instance",
        instance.processId,
        instance.variables,
        OutboxOptions.of(instance, client.tenant(instance.tenantId)));
  }

  /** Publishes a message. Its time to live is at least 10 minutes, and by default 24 hours. */
  public UUID publishMessage(Connection transaction, Message message) throws SQLException {
    return insert(
        transaction,
        "message",
        message.name,
        message.variables,
        OutboxOptions.of(message, client.tenant(null)));
  }

  private UUID insert(
      Connection transaction, String kind, String name, Object variables, String options)
      throws SQLException {
    OutboxOptions.expect(!name.isEmpty(), "the name of the " + kind + ", but it is empty");
    OutboxOptions.expect(
        !transaction.getAutoCommit(),
        "a connection in a transaction, but it commits automatically. In Spring, use DataSourceUtils.getConnection inside @Transactional");
    var id = UUID.randomUUID();
    try (var statement = transaction.prepareStatement(OutboxSql.insert(quotedTable()))) {
      statement.setString(1, id.toString());
      statement.setString(2, kind);
      statement.setString(3, name);
      statement.setString(4, variables == null ? "{}" : client.json.writeForRow(variables));
      statement.setString(5, options);
      statement.executeUpdate();
    }
    return id;
  }

  private String quotedTable() {
    return '"' + table.replace(".", "\".\"") + '"';
  }
}
