package dev.millrace.spring;

import dev.millrace.TransactionProbe;
import java.util.Optional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Detects a transaction of {@code @Transactional} or {@code TransactionTemplate}. The worker
 * refuses a durable step inside one, because a rollback would lose work that is recorded as done.
 * It needs spring-tx.
 */
final class SpringTransactions implements TransactionProbe {
  @Override
  public Optional<Boolean> current() {
    var mayWrite =
        TransactionSynchronizationManager.isActualTransactionActive()
            && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    return mayWrite ? Optional.of(true) : Optional.empty();
  }
}
