/** The context of a running query, with the sources that it selects from. */
import { SourceContext, type SourceContextOptions } from './source-context.ts';
import type { Sources } from './source.ts';

export interface QueryContextOptions extends SourceContextOptions {
  readonly sources: Sources;
}

export class QueryContext extends SourceContext {
  readonly sources: Sources;
  readonly #options: QueryContextOptions;

  constructor(options: QueryContextOptions) {
    super(options);
    this.#options = options;
    this.sources = options.sources;
  }

  override with(changes: Partial<QueryContextOptions>): QueryContext {
    return new QueryContext({ ...this.#options, ...changes });
  }

  /** A context for a nested query, with its own limits and gaps. It also stops when `deadline` aborts. */
  nested(deadline: AbortSignal): QueryContext {
    const signal = AbortSignal.any([this.signal, deadline]);
    const checkpoint = (work: number): Promise<void> | undefined => {
      signal.throwIfAborted();
      return this.checkpoint(work);
    };
    return this.with({ signal, ticket: { work: this.#options.ticket.work, checkpoint } });
  }
}
