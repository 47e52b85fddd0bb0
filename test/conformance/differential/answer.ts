/** A response in the form in which it is compared. */
export interface Answer {
  readonly code: number | undefined;
  readonly text: string;
  readonly messages: readonly unknown[];
}
