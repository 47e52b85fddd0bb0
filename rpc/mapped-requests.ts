/**
 * The requests of a stream after a conversion, for a single reader. A client may open a stream for each request, so
 * this is no generator, which would cost three more promises per request.
 */
export class MappedRequests<From, To> implements AsyncIterable<To>, AsyncIterator<To, undefined> {
  readonly #requests: AsyncIterator<From>;
  readonly #convert: (result: IteratorResult<From>) => IteratorResult<To, undefined>;

  /** The errors of `convert` reach the reader. */
  constructor(requests: AsyncIterable<From>, convert: (request: From) => To) {
    this.#requests = requests[Symbol.asyncIterator]();
    this.#convert = ({ done, value }) => (done ? { done, value: undefined } : { done: false, value: convert(value) });
  }

  [Symbol.asyncIterator](): AsyncIterator<To, undefined> {
    return this;
  }

  next(): Promise<IteratorResult<To, undefined>> {
    return this.#requests.next().then(this.#convert);
  }

  async return(): Promise<IteratorResult<To, undefined>> {
    await this.#requests.return?.();
    return { done: true, value: undefined };
  }
}
