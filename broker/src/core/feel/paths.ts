/** Finds the members of variables that a FEEL expression reads, such as `order.customer.tier`. */
import { childrenOf, namesOf } from './names.ts';
import type { Node } from './node.ts';

/** Each path is a free name, and the members behind it. They come in the order of the text, and can repeat. */
export function pathsOf(root: Node): readonly (readonly string[])[] {
  const names = namesOf(root);
  const inside = (node: Node): readonly (readonly string[])[] => {
    const path = pathOf(node);
    if (path === undefined) return childrenOf(node).flatMap(inside);
    return names.has(path[0] ?? '') ? [path] : [];
  };
  return inside(root);
}

function pathOf(node: Node): readonly string[] | undefined {
  if (node.type === 'name') return [node.name];
  if (node.type !== 'path') return undefined;
  const target = pathOf(node.target);
  return target && [...target, node.name];
}
