/** Limits of DMN decision models and of their evaluation. Each constant is the most that is allowed. */

/** Decisions and knowledge models of a file. */
export const GRAPH_NODES_MAX = 2_000;

/**
 * Requirements on the longest path through a graph. Evaluation is recursive, so a longer path could
 * use up the stack.
 */
export const GRAPH_DEPTH_MAX = 200;

/** Rules of a decision table. */
export const TABLE_RULES_MAX = 20_000;

/** Columns of a decision table, inputs and outputs together. */
export const TABLE_COLUMNS_MAX = 500;

/**
 * Decisions and calls of knowledge models in one evaluation. A decision that several others require
 * is evaluated once for each of them, so the number can double with every level.
 */
export const EVALUATED_DECISIONS_MAX = 1_000;

/** Calls of knowledge models inside each other. */
export const KNOWLEDGE_DEPTH_MAX = 50;

/** Steps of all expressions in one evaluation. Each cell of a table is a step, too. */
export const DECISION_STEPS_MAX = 1_000_000;

/**
 * Length of the JSON of all inputs, outputs and results of one evaluation, in UTF-16 units. They
 * are written into one record.
 */
export const EVALUATED_CHARACTERS_MAX = 3_000_000;
