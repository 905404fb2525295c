/** The addresses of `--broker`, and the choice of one that responds. */

/** Errors that prove that no server is at an address. A slow broker or a TLS mismatch causes others. */
const NO_SERVER = new Set(['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);

export class BrokerAddresses {
  readonly #urls: readonly string[];
  readonly #probe: (url: string) => Promise<unknown>;
  #current: string;
  #selection: Promise<void> | undefined;

  /** @param probe rejects if the server at `url` does not respond. It is not called for a single address. */
  constructor(urls: readonly string[], probe: (url: string) => Promise<unknown>) {
    this.#urls = urls;
    this.#probe = probe;
    this.#current = urls[0] as string;
  }

  /** The selected address; the first one until a request has been made. */
  get current(): string {
    return this.#current;
  }

  /**
   * Sends a request to the first broker that responds. A failed read is retried once on another broker. A
   * write is never retried, because the broker may have applied it.
   */
  async request<R>(isRead: boolean, send: (url: string) => Promise<R>): Promise<R> {
    if (this.#urls.length === 1) return send(this.#current);
    await (this.#selection ??= this.#select());
    const url = this.#current;
    try {
      return await send(url);
    } catch (error) {
      if (!isRead) throw error;
      await (this.#selection = this.#select());
      if (this.#current === url) throw error;
      return send(this.#current);
    }
  }

  /** If no address responds, selects one that may have a server, so that the request reports the cause. */
  async #select(): Promise<void> {
    let doubtful: string | undefined;
    for (const url of this.#urls) {
      try {
        await this.#probe(url);
        return this.#use(url);
      } catch (error) {
        if (!NO_SERVER.has((error as NodeJS.ErrnoException).code ?? '')) doubtful ??= url;
      }
    }
    if (doubtful === undefined)
      throw new Error(`cannot reach ${this.#urls.join(' or ')}; start a broker, or name one with --broker`);
    this.#use(doubtful);
  }

  #use(url: string): void {
    if (url !== this.#current) process.stderr.write(`warning: using ${url} instead of ${this.#current}\n`);
    this.#current = url;
  }
}
