/** Attributes the active report schemas that this broker admitted to a partition to their first senders. */
import { Holdings } from '@ringwatch/kernel';
import type { PartitionState } from '@ringwatch/partition';

export type SchemaState = Pick<PartitionState, 'schemas' | 'firstIndex'>;

interface OwnedSchema {
  readonly sender: string;
  readonly bytes: number;
  isPending: boolean;
}

export class SchemaOwners {
  /** The schemas whose reports are in flight. */
  pendingCount = 0;
  pendingBytes = 0;
  readonly #byHash = new Map<string, OwnedSchema>();
  readonly #counts = new Holdings();
  readonly #bytes = new Holdings();
  #checkedFirstIndex = 0;

  constructor(private readonly state: SchemaState) {}

  get counts(): ReadonlyMap<string, number> {
    this.#dropTrimmed();
    return this.#counts;
  }

  get bytes(): ReadonlyMap<string, number> {
    this.#dropTrimmed();
    return this.#bytes;
  }

  /** Whether the schema was admitted. A follower applies it some time after its acknowledgement. */
  has(hash: string): boolean {
    this.#dropTrimmed();
    return this.#byHash.has(hash);
  }

  propose(hash: string, bytes: number, sender: string): void {
    this.#byHash.set(hash, { sender, bytes, isPending: true });
    this.#counts.add(sender, 1);
    this.#bytes.add(sender, bytes);
    this.pendingCount++;
    this.pendingBytes += bytes;
  }

  /** Ends the proposal of a schema whose request has completed. */
  settle(hash: string, isLogged: boolean): void {
    const schema = this.#byHash.get(hash) as OwnedSchema;
    schema.isPending = false;
    this.pendingCount--;
    this.pendingBytes -= schema.bytes;
    if (!isLogged) this.#drop(hash, schema);
  }

  #dropTrimmed(): void {
    const { schemas, firstIndex } = this.state;
    if (this.#checkedFirstIndex === firstIndex) return;
    this.#checkedFirstIndex = firstIndex;
    for (const [hash, schema] of this.#byHash)
      if (!schema.isPending && (schemas.get(hash)?.lastIndex ?? 0) < firstIndex) this.#drop(hash, schema);
  }

  #drop(hash: string, { sender, bytes }: OwnedSchema): void {
    this.#byHash.delete(hash);
    this.#counts.add(sender, -1);
    this.#bytes.add(sender, -bytes);
  }
}
