/** Finds the tasks of the person who is signed in. */
import { type Filter, type Item, read, searchUserTasks } from '../api.ts';
import { OPEN_TASK } from '../open-task.ts';
import { UNKNOWN } from '../person.ts';

export type Task = Item<'userTasks'> & { readonly businessId: string | null; readonly isSuspended?: true };

export interface Member {
  readonly name: string;
  readonly groups: readonly string[];
}

export interface TaskList {
  readonly items: readonly Task[];
  readonly total: number;
}

/** Tasks that a list shows, the most urgent first. */
const TASKS_MAX = 100;

/** Returns the signed-in person; null if the broker has no authentication. */
export async function readMember(): Promise<Member | null> {
  const { username, groups } = await read<{ readonly username: string; readonly groups: readonly string[] }>('/v2/authentication/me');
  // Keycloak sends a group as a path, such as `/sales`, so both spellings count.
  return username === UNKNOWN ? null : { name: username, groups: [...new Set(groups.flatMap((one) => [one, one.replace(/^\//, '')]))] };
}

/** A sort by due date would begin with the tasks that have none, so those are a search of their own. */
async function listOf(filter: Filter<'userTasks'>): Promise<TaskList> {
  const pages = await Promise.all(
    [true, false].map(($exists) =>
      searchUserTasks({
        filter: { ...filter, state: OPEN_TASK, dueDate: { $exists } },
        sort: [{ field: 'dueDate' }, { field: 'priority', order: 'DESC' }, { field: 'creationDate' }],
        page: { limit: TASKS_MAX },
      }),
    ),
  );
  return {
    items: pages.flatMap(({ items }) => items as readonly Task[]).slice(0, TASKS_MAX),
    total: pages.reduce((sum, { totalItems }) => sum + totalItems, 0),
  };
}

/** `groups` has what the person could claim. */
export async function listsOf({ name, groups }: Member): Promise<Readonly<Record<'mine' | 'groups', TaskList>>> {
  const candidates = [{ candidateUser: name }, ...(groups.length === 0 ? [] : [{ candidateGroup: { $in: groups } }])];
  const [mine, ofGroups] = await Promise.all([listOf({ assignee: name }), listOf({ assignee: { $exists: false }, $or: candidates })]);
  return { mine, groups: ofGroups };
}

/** Resolves with null if there is no such open task for this person. */
export async function openTask(userTaskKey: string): Promise<Task | null> {
  if (!/^\d+$/.test(userTaskKey)) return null;
  const { items } = await searchUserTasks({ filter: { userTaskKey, state: OPEN_TASK } });
  return (items[0] as Task | undefined) ?? null;
}
