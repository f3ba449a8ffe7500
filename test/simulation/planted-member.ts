/** Puts a bug into a class while a seed runs: it replaces one member. */

/** The prototype of the class, the name of the member, and what takes its place. */
export type PlantedMember = readonly [prototype: object, name: string, descriptor: PropertyDescriptor];

export function replacing(owner: object, name: string, value: unknown): PlantedMember {
  return [owner, name, { value, configurable: true }];
}

/** Replaces a method. `value` gets the sound one first, bound to the object. */
export function method<T extends object, K extends keyof T & string>(
  prototype: T,
  name: K,
  value: T[K] extends (...args: infer A) => infer R ? (this: T, sound: T[K], ...args: A) => R : never,
): PlantedMember {
  const sound = prototype[name] as (...args: unknown[]) => unknown;
  function planted(this: T, ...args: unknown[]): unknown {
    return Reflect.apply(value, this, [sound.bind(this), ...args]);
  }
  return replacing(prototype, name, planted);
}

/** Runs something with the member replaced. Without one, it only runs it. */
export async function withMember<T>(member: PlantedMember | undefined, run: () => Promise<T>): Promise<T> {
  if (member === undefined) return run();
  const [prototype, name] = member;
  if (!Object.hasOwn(prototype, name)) throw new Error(`Expected a member ${name} to replace, but there is none`);
  return withProperties([member], run);
}

/** As a {@link PlantedMember}, but its owner need not have it yet. */
export type Property = readonly [owner: object, name: PropertyKey, descriptor: PropertyDescriptor];

/** Runs something with these properties added or replaced. */
export async function withProperties<T>(properties: readonly Property[], run: () => Promise<T>): Promise<T> {
  const originals = properties.map(([owner, name]) => [owner, name, Object.getOwnPropertyDescriptor(owner, name)] as const);
  for (const [owner, name, descriptor] of properties) Object.defineProperty(owner, name, descriptor);
  try {
    return await run();
  } finally {
    for (const [owner, name, descriptor] of originals)
      if (descriptor) Object.defineProperty(owner, name, descriptor);
      else Reflect.deleteProperty(owner, name);
  }
}
