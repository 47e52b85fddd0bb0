/** A well-formed time or period that has no meaning, or several. Commands report it as a usage error. */
export class TimeError extends Error {
  override readonly name = 'TimeError';
  readonly reason: string;

  constructor(text: string, reason: string) {
    super(`cannot use "${text.trim()}": ${reason}`);
    this.reason = reason;
  }
}
