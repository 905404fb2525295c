/**
 * Consistent hashing (Karger et al., STOC 1997) with weights and zones. The ring has 2³² positions, and each
 * member owns the arcs that end at its tokens.
 *
 * 1. A ring is immutable and deterministic: the same members in any order give the same ring, in every
 *    process and version.
 * 2. Movement is minimal: token `i` of a member depends only on its id and `i`, so a join, a leave or a
 *    weight change moves only the keys that the changed member gains or loses.
 * 3. The replica set of size `n + 1` extends the set of size `n`. A zone repeats only after every zone has
 *    been used equally often.
 *
 * {@link HashRing.ownerOf} is the hot path. It allocates nothing, and uses the top bits of a position to
 * index the first candidate token.
 *
 * With 256 hashed tokens per member the load is balanced within about 15 %; with `spreadTokens` within 1 %.
 * Partitions are assigned by `nextMap`, which uses the ring only to break ties.
 */
import { checkInteger, checkNumber, Fault } from '@ringwatch/kernel';
import { RING_SIZE } from './partition.ts';
import { xxh32, xxh32Bytes } from './xxh32.ts';

/** Maximum number of members in a ring. */
export const MEMBERS_MAX = 1_000;
/** Maximum weight of a member. The default weight is 1. */
export const WEIGHT_MAX = 64;

const TOKENS_PER_WEIGHT = 256;
/** The load is balanced within a few percent at this count, so more tokens would only cost memory. */
const TOKENS_PER_WEIGHT_MAX = 4_096;
/** With two index slots per token, most lookups examine a single token. */
const SLOTS_PER_TOKEN = 2;

export interface RingMember {
  /** Must be unique and non-empty. */
  readonly id: string;
  /** Relative share of the ring; default 1. A member of weight 0 owns nothing, which drains it. */
  readonly weight?: number;
  /** Replicas are spread over distinct zones where possible. Members without a zone share the zone ''. */
  readonly zone?: string;
  /**
   * - `active` (default): serves reads and writes.
   * - `joining`: receives writes, but does not have the older data yet, so it serves no reads.
   * - `leaving`: serves reads, but receives no writes.
   * - `down`: owns nothing, and gets the same tokens when it returns.
   */
  readonly state?: MemberState;
  /** End positions of the member's arcs. By default they are hashed from the id. See `spreadTokens`. */
  readonly tokens?: readonly number[];
}

export type MemberState = 'active' | 'joining' | 'leaving' | 'down';

export interface RingOptions {
  /** Number of tokens for a member of weight 1, from 1 to 4,096; default 256. */
  readonly tokensPerWeight?: number;
  /** Whether the ring routes writes (default) or reads. See {@link RingMember.state}. */
  readonly purpose?: 'write' | 'read';
  /** Version number that distinguishes successive rings of a cluster; default 0. */
  readonly epoch?: number;
}

export interface RingJson extends Required<RingOptions> {
  readonly members: readonly RingMember[];
}

/** An arc of the ring: the positions from `start` to `end`, inclusive. */
export interface RingRange {
  readonly start: number;
  readonly end: number;
  readonly owner: RingMember;
}

const STATES: readonly string[] = ['active', 'joining', 'leaving', 'down'] satisfies MemberState[];
const POSITIONS = { max: RING_SIZE - 1 };

/**
 * A token is encoded as `position * OWNERS + memberIndex`. The value is exact in a double, so a native
 * numeric sort orders by position and then by member.
 */
const OWNERS = 2 ** 16;

export class HashRing {
  /** Sorted by id, in UTF-16 code unit order. */
  readonly members: readonly RingMember[];
  readonly #options: Required<RingOptions>;
  readonly #positions: Uint32Array;
  /** Parallel to `#positions`: index into `members`. */
  readonly #owners: Uint16Array;
  /** Slot → index of the first token at or after the slot's first position. */
  readonly #slots: Uint32Array;
  readonly #shift: number;

  private constructor(members: readonly RingMember[], tokens: Float64Array, options: Required<RingOptions>) {
    this.members = members;
    this.#options = options;
    this.#positions = Uint32Array.from(tokens, (token) => Math.floor(token / OWNERS));
    this.#owners = Uint16Array.from(tokens, (token) => token % OWNERS);
    const slotBits = Math.max(1, Math.ceil(Math.log2(Math.max(1, tokens.length) * SLOTS_PER_TOKEN)));
    this.#shift = 32 - slotBits;
    this.#slots = indexSlots(this.#positions, slotBits);
  }

  /**
   * Builds the ring of `members`, which may be in any order. O(tokens log tokens).
   * @throws {Fault} `invalid_argument` for a duplicate or empty id, a weight outside 0 to {@link WEIGHT_MAX},
   * a value of the wrong type, or more than {@link MEMBERS_MAX} members.
   */
  static of(members: readonly RingMember[], options: RingOptions = {}): HashRing {
    const { tokensPerWeight = TOKENS_PER_WEIGHT, purpose = 'write', epoch = 0 } = options;
    checkInteger('tokensPerWeight', tokensPerWeight, { min: 1, max: TOKENS_PER_WEIGHT_MAX });
    checkInteger('epoch', epoch);
    checkMembers(members);
    const sorted = members.toSorted((a, b) => (a.id < b.id ? -1 : a.id > b.id ? 1 : 0));
    checkUnique(sorted);
    // If two tokens collide, the member with the lower id owns the position until it leaves.
    const owns = ({ state = 'active' }: RingMember): boolean =>
      state === 'active' || state === (purpose === 'write' ? 'joining' : 'leaving');
    const tokens = sorted.flatMap((member, memberIndex) =>
      owns(member) ? tokensOf(member, tokensPerWeight).map((token) => token * OWNERS + memberIndex) : [],
    );
    return new HashRing(sorted, Float64Array.from(tokens).sort(), { tokensPerWeight, purpose, epoch });
  }

  get epoch(): number {
    return this.#options.epoch;
  }

  /** Number of tokens. */
  get size(): number {
    return this.#positions.length;
  }

  /**
   * Returns the member that owns `key`.
   * @throws {Fault} `failed_precondition` if the ring has no tokens; `invalid_argument` for an argument of
   * the wrong type or out of range.
   */
  ownerOf(key: string): RingMember {
    return this.#ownerAt(xxh32(key));
  }

  /** Like {@link ownerOf}, for a UTF-8 encoded key. */
  ownerOfBytes(key: Uint8Array): RingMember {
    return this.#ownerAt(xxh32Bytes(key));
  }

  /**
   * Returns the owner of the first token at or clockwise of `position`, such as the xxh32 of a key.
   * @throws the same faults as {@link ownerOf}.
   */
  ownerAt(position: number): RingMember {
    checkPosition(position);
    return this.#ownerAt(position);
  }

  /**
   * Returns the first `count` replicas of `key`, owner first, or every member if the ring has fewer.
   * @throws the same faults as {@link ownerOf}.
   */
  replicasOf(key: string, count: number): readonly RingMember[] {
    return this.replicasAt(xxh32(key), count);
  }

  /** Like {@link replicasOf}, for a position such as a partition's token. */
  replicasAt(position: number, count: number): readonly RingMember[] {
    checkInteger('count', count);
    checkPosition(position);
    if (count === 1) return [this.#ownerAt(position)];
    return spreadOverZones(this.#walk(this.#tokenAt(position)), count);
  }

  /** Yields the arcs in order: one per token, then the arc that wraps around to the first token. */
  *ranges(): Generator<RingRange> {
    let start = 0;
    for (const [at, end] of [...this.#positions, RING_SIZE - 1].entries()) {
      // If tokens collide, the first token owns the arc.
      if (end < start || this.size === 0) continue;
      yield { start, end, owner: this.members[this.#owners[at % this.size] as number] as RingMember };
      start = end + 1;
    }
  }

  /** Serializes the ring. `HashRing.of(json.members, json)` rebuilds the same ring in any version. */
  toJSON(): RingJson {
    return { members: this.members, ...this.#options };
  }

  #ownerAt(position: number): RingMember {
    return this.members[this.#owners[this.#tokenAt(position)] as number] as RingMember;
  }

  /** Yields each member once, in clockwise order from the token at index `start`. */
  *#walk(start: number): Generator<RingMember> {
    const visited = new Set<number>();
    for (let step = 0; step < this.size; step++) {
      const owner = this.#owners[(start + step) % this.size] as number;
      if (visited.has(owner)) continue;
      visited.add(owner);
      yield this.members[owner] as RingMember;
    }
  }

  /** Index of the first token at or clockwise of `position`. */
  #tokenAt(position: number): number {
    const positions = this.#positions;
    const length = positions.length;
    if (length === 0)
      throw new Fault('failed_precondition', 'cannot look up an owner: the ring is empty', {
        reason: 'empty_ring',
      });
    let at = this.#slots[position >>> this.#shift] as number;
    while (at < length && (positions[at] as number) < position) at++;
    return at === length ? 0 : at;
  }
}

function tokensOf({ id, weight = 1, tokens }: RingMember, tokensPerWeight: number): readonly number[] {
  if (weight === 0) return [];
  if (tokens !== undefined) return tokens;
  const count = Math.max(1, Math.round(weight * tokensPerWeight));
  return Array.from({ length: count }, (_, i) => xxh32(`${id}\0${i}`));
}

function indexSlots(positions: Uint32Array, slotBits: number): Uint32Array {
  const slots = new Uint32Array(2 ** slotBits);
  const width = RING_SIZE / slots.length;
  let token = 0;
  for (let slot = 0; slot < slots.length; slot++) {
    while (token < positions.length && (positions[token] as number) < slot * width) token++;
    slots[slot] = token;
  }
  return slots;
}

/**
 * Picks `count` members from `walk`, reusing a zone only after every other zone with members left has been
 * used. Each pass over the remaining members picks one member per zone.
 */
function spreadOverZones(walk: Iterable<RingMember>, count: number): readonly RingMember[] {
  const chosen: RingMember[] = [];
  let waiting: Iterable<RingMember> = walk;
  while (chosen.length < count) {
    const zones = new Set<string>();
    const deferred: RingMember[] = [];
    for (const member of waiting) {
      const zone = member.zone ?? '';
      if (zones.has(zone)) deferred.push(member);
      else if (chosen.push(member) === count) return chosen;
      else zones.add(zone);
    }
    if (deferred.length === 0) return chosen;
    waiting = deferred;
  }
  return chosen;
}

function checkPosition(position: number): void {
  checkInteger('position', position, POSITIONS);
}

function checkMembers(members: readonly RingMember[]): void {
  if (!Array.isArray(members)) throw badMember('ring members must be an array', 'bad_members');
  if (members.length > MEMBERS_MAX)
    throw badMember(`ring has ${members.length} members (limit ${MEMBERS_MAX})`, 'too_many_members');
  for (const member of members as readonly (Partial<RingMember> | null | undefined)[]) {
    const { id, weight = 1, zone = '', state = 'active', tokens = [] } = member ?? {};
    if (typeof id !== 'string' || id === '')
      throw badMember('ring member id must be a non-empty string', 'bad_member_id');
    if (typeof zone !== 'string') throw badMember(`zone of ring member "${id}" must be a string`, 'bad_zone');
    if (!STATES.includes(state))
      throw badMember(
        `ring member "${id}" has invalid state "${state}": expected ${STATES.join(', ')}`,
        'bad_state',
      );
    checkNumber(`weight of ${id}`, weight, { max: WEIGHT_MAX });
    for (const token of tokens) checkInteger(`token of ${id}`, token, POSITIONS);
  }
}

function checkUnique(sorted: readonly RingMember[]): void {
  for (const [index, { id }] of sorted.entries()) {
    if (sorted[index - 1]?.id === id) throw badMember(`duplicate ring member id "${id}"`, 'bad_member_id');
  }
}

function badMember(detail: string, reason: string): Fault {
  return new Fault('invalid_argument', detail, { reason });
}
