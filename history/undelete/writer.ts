import type { Item } from './item.ts';

/** The decided items of an undelete. */
export interface WrittenPlan {
  readonly items: readonly Item[];
  /** The object that the client has named. */
  readonly named: Item | undefined;
  /** The revision of the restored state. */
  readonly revision: number;
}

/** One of the two ways to carry out an undelete: `in-store/` and `by-request/`. Methods fail with ApiError. */
export interface UndeleteWriter {
  /** The most objects in one undelete, and their stored size. */
  readonly limits: { readonly objects: number; readonly bytes: number };
  /** Settles the items that it does not write. It is called before their dependents are decided. */
  review?(items: readonly Item[]): Promise<void>;
  /** Runs the admission of a new object as a dry run. */
  tryCreate(item: Item): Promise<unknown>;
  /** Checks a plan without writing. If it `isShown`, notes what would differ in each item. Returns the plan's notes. */
  prepare(plan: WrittenPlan, options: { readonly isShown: boolean }): Promise<readonly string[]>;
  /** Writes the items, and records their outcomes. Returns further notes. */
  write(plan: WrittenPlan): Promise<readonly string[]>;
}
