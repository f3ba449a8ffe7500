package dev.millrace.spring;

import dev.millrace.TransactionProbe;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Shows the worker the transactions of {@code @Transactional} and {@code TransactionTemplate}. It
 * needs spring-tx.
 */
final class SpringTransactions implements TransactionProbe {
  @Override
  public Optional<CompletableFuture<Boolean>> current() {
    if (!TransactionSynchronizationManager.isActualTransactionActive()
        || !TransactionSynchronizationManager.isSynchronizationActive()
        || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      return Optional.empty();
    }
    var isCommitted = new CompletableFuture<Boolean>();
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            isCommitted.complete(status == STATUS_COMMITTED);
          }
        });
    return Optional.of(isCommitted);
  }
}
