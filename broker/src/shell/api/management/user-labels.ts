/** Bounds the cardinality of a metric whose label values come from users, such as job types. */
import { LabelSets, labelText } from '../../platform/label-text.ts';

type Labels = Readonly<Record<string, string>>;

/**
 * Returns a function for one scrape, which shortens label values. Once a tenant has used up its share of distinct label sets, further sets
 * get empty values, and so fall into one sample.
 */
export function boundedLabels(): (labels: Labels, tenantId: string) => Labels {
  const sets = new LabelSets();
  return (labels, tenantId) => {
    const entries = Object.entries(labels).map(([name, text]) => [name, labelText(text)] as const);
    return Object.fromEntries(sets.admit(JSON.stringify(entries), tenantId) ? entries : entries.map(([name]) => [name, '']));
  };
}
