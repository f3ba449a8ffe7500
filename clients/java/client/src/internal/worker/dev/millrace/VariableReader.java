package dev.millrace;

/** An interceptor that reads a variable, which is fetched even if a job type does not name it. */
record VariableReader(String variable, Interceptor interceptor) implements Interceptor {
  @Override
  public Object intercept(Job job, JobHandler next) throws Exception {
    return interceptor.intercept(job, next);
  }
}
