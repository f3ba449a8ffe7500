/** The types of variables and jobs, as they accumulate along a process. They exist for the compiler only. */

/** Carries the type of some variables. `variables()` makes one. */
export interface VariableTypes<V> {
  /** Never set. */
  readonly types?: V;
}

/**
 * Declares the types of variables. Nothing is checked at run time: give the worker a schema for that.
 *
 * @example
 * flow.serviceTask('charge-card', { returns: variables<{ receipt: string }>() });
 */
export function variables<V extends object>(): VariableTypes<V> {
  return {};
}

/** No variables. */
export type None = Record<never, never>;

/** One use of a job type. */
export interface JobUse<Type extends string = string, Inputs = unknown, Outputs = unknown, Headers = unknown> {
  readonly type: Type;
  readonly inputs: Inputs;
  readonly outputs: Outputs;
  readonly headers: Headers;
}

type Flat<T> = { [Name in keyof T]: T[Name] } & {};
type NamesInAny<U> = U extends unknown ? keyof U : never;
type ValueInAny<U, Name> = U extends unknown ? (Name extends keyof U ? U[Name] : never) : never;

/** `V` after `Added` was written over it. `never` stands for a path that has ended. */
export type With<V, Added> = [V] extends [never] ? never : Flat<Omit<V, keyof Added> & Added>;

/** The variables after one of several paths: those that some paths lack are optional. */
export type OneOf<U> = [U] extends [never]
  ? never
  : Flat<Pick<U, keyof U> & { [Name in Exclude<NamesInAny<U>, keyof U>]?: ValueInAny<U, Name> }>;

/** The variables after all of several paths. */
export type AllOf<U> = [U] extends [never]
  ? never
  : (U extends unknown ? (path: U) => void : never) extends (path: infer All) => void
    ? Flat<All>
    : never;

/** The variables that input mappings make. One that only names a variable has its type. */
export type Mapped<V, Mappings> = { -readonly [Name in keyof Mappings]: Mappings[Name] extends keyof V ? V[Mappings[Name]] : unknown };
