package dev.millrace.spring;

import dev.millrace.TransactionProbe;
import java.util.Optional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Shows the worker the transactions of {@code @Transactional} and {@code TransactionTemplate}. It
 * needs spring-tx.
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
