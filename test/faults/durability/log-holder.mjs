/** An exporter that exports nothing, so that the broker keeps its whole log. */
export const createExporter = () => ({ export: () => Promise.reject(new Error('this exporter only holds the log')) });
