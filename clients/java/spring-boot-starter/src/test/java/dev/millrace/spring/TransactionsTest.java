package dev.millrace.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.millrace.Job;
import dev.millrace.NewJob;
import dev.millrace.NoResult;
import dev.millrace.testing.MillraceBroker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** Steps in a method with a transaction around it. */
class TransactionsTest {
  @RegisterExtension static final MillraceBroker BROKER = MillraceBroker.start();

  private static final List<String> SEEN = new CopyOnWriteArrayList<>();

  @EnableTransactionManagement
  static class Manager extends AbstractPlatformTransactionManager {
    private static final long serialVersionUID = 1;

    @Override
    protected Object doGetTransaction() {
      return new Object();
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {
      SEEN.clear();
    }

    @Override
    protected void doCommit(DefaultTransactionStatus status) {
      SEEN.add("commit");
    }

    @Override
    protected void doRollback(DefaultTransactionStatus status) {
      SEEN.add("rollback");
    }
  }

  static class Ledger {
    @JobWorker("book")
    @Transactional
    void book(Job job) throws InterruptedException {
      job.step("debit", step -> SEEN.add("debit"));
    }
  }

  @Test
  void aRunStopsBeforeTheEffect() {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(MillraceAutoConfiguration.class))
        .withUserConfiguration(Manager.class, Ledger.class)
        // The last two do nothing, and must be accepted.
        .withPropertyValues(
            "millrace.address=" + BROKER.address(),
            "millrace.edition=2027",
            "millrace.worker.strict-steps=true")
        .run(
            context -> {
              var run = BROKER.client().enqueue(NewJob.of("book", null));
              var message =
                  assertThrows(
                          NoResult.class, () -> BROKER.client().result(run, Duration.ofSeconds(50)))
                      .getMessage();
              assertTrue(
                  message.contains("'debit'") && message.contains("@Transactional"), message);
            });
    assertEquals(List.of("rollback"), SEEN);
  }
}
