/** Bounds the samples of a metric whose labels are texts of users. */
import { LabelSets, labelText } from '../../platform/label-text.ts';

type Labels = Readonly<Record<string, string>>;

/** Returns a function for one scrape, which shortens labels. It empties those for which the tenant has no room. */
export function boundedLabels(): (labels: Labels, tenantId: string) => Labels {
  const sets = new LabelSets();
  return (labels, tenantId) => {
    const entries = Object.entries(labels).map(([name, text]) => [name, labelText(text)] as const);
    return Object.fromEntries(sets.admit(JSON.stringify(entries), tenantId) ? entries : entries.map(([name]) => [name, '']));
  };
}
