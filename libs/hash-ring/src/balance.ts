/**
 * Assigns members to sets as evenly as the constraints allow, with few moves. This is a convex-cost flow
 * problem, solved by augmenting along shortest paths (Ahuja, Magnanti, Orlin, Network Flows, ch. 14). A slot
 * is one member's position in one set.
 *
 * 1. A member with `n` slots and weight `w` costs n²/w. In the result no chain of moves lowers the total
 *    cost, so slot counts differ by at most 1 at equal weights wherever the constraints allow it.
 * 2. An existing assignment is kept unless a constraint or the balance requires a move.
 *
 * Only `nextMap` uses this module, first for replicas and then for leaders. It is a hot path and mutates its
 * own state.
 */

export interface BalanceRules {
  /** Weight of each member; greater than 0. */
  readonly weights: readonly number[];
  /** Zone index of each member. */
  readonly zones: readonly number[];
  /** Minimum and maximum number of members that one set may have from each zone. */
  readonly zoneMin: readonly number[];
  readonly zoneMax: readonly number[];
  /** Target number of members per set. */
  readonly want: number;
  /** Returns the members eligible for a set, in order of preference. */
  readonly candidates: (set: number) => readonly number[];
}

interface Step {
  readonly from: number;
  readonly to: number;
  readonly set: number;
}

/** Returns balanced sets that satisfy `rules` and differ as little as possible from `current`. */
export function balance(current: readonly (readonly number[])[], rules: BalanceRules): number[][] {
  const balancer = new Balancer(current, rules);
  balancer.removeViolations();
  balancer.fill();
  balancer.rebalance();
  return balancer.sets;
}

class Balancer {
  readonly sets: number[][];
  readonly #rules: BalanceRules;
  /** The sets that each member belongs to. */
  readonly #setsByMember: Set<number>[];

  constructor(current: readonly (readonly number[])[], rules: BalanceRules) {
    this.#rules = rules;
    this.sets = current.map((members) => [...members]);
    this.#setsByMember = rules.weights.map(() => new Set<number>());
    for (const [set, members] of this.sets.entries())
      for (const member of members) this.#setsOf(member).add(set);
  }

  /** Removes the assignments that violate a constraint. */
  removeViolations(): void {
    const { want, zoneMin, zoneMax } = this.#rules;
    for (const [set, members] of this.sets.entries()) {
      const allowed = new Set(this.#rules.candidates(set));
      for (const member of members.filter((candidate) => !allowed.has(candidate))) this.#remove(set, member);
      for (const [zone, max] of zoneMax.entries())
        while (this.#inZone(set, zone) > max) this.#removeMostLoaded(set, (other) => other === zone);
      const missing = (): number =>
        zoneMin.reduce((sum, min, zone) => sum + Math.max(0, min - this.#inZone(set, zone)), 0);
      while (members.length + missing() > want)
        this.#removeMostLoaded(set, (zone) => this.#inZone(set, zone) > (zoneMin[zone] as number));
    }
  }

  /** Fills each set to its target size with the least loaded members. */
  fill(): void {
    const { want, zones, zoneMin, zoneMax, candidates } = this.#rules;
    for (const [set, members] of this.sets.entries()) {
      while (members.length < want) {
        const open = candidates(set).filter(
          (member) =>
            !members.includes(member) &&
            this.#inZone(set, zones[member] as number) < (zoneMax[zones[member] as number] as number),
        );
        const isRequired = (member: number): boolean =>
          this.#inZone(set, zones[member] as number) < (zoneMin[zones[member] as number] as number);
        const required = open.filter(isRequired);
        const least = this.#leastLoaded(required.length > 0 ? required : open);
        if (least === undefined) break;
        this.#add(set, least);
      }
    }
  }

  /** Moves slots away from the most loaded members until no chain of moves improves the balance. */
  rebalance(): void {
    for (let path = this.#findImprovingPath(); path !== undefined; path = this.#findImprovingPath()) {
      for (const { from, to, set } of path) {
        this.#remove(set, from);
        this.#add(set, to);
      }
    }
  }

  #findImprovingPath(): readonly Step[] | undefined {
    const members = this.#rules.weights.map((_, member) => member);
    const least = Math.min(...members.map((member) => this.#costOfAdding(member)));
    const donors = members
      .filter((member) => this.#gainOfRemoving(member) > least)
      .sort((a, b) => this.#gainOfRemoving(b) - this.#gainOfRemoving(a));
    for (const donor of donors) {
      const path = this.#pathFrom(donor);
      if (path !== undefined) return path;
    }
    return undefined;
  }

  /** Returns the shortest chain of moves from `donor` that lowers the total cost, if there is one. */
  #pathFrom(donor: number): readonly Step[] | undefined {
    const gain = this.#gainOfRemoving(donor);
    const paths = new Map<number, readonly Step[]>([[donor, []]]);
    for (let layer = [donor]; layer.length > 0;) {
      const next: number[] = [];
      for (const from of layer) this.#expand(from, paths, next);
      const best = this.#leastLoaded(next.filter((member) => this.#costOfAdding(member) < gain));
      if (best !== undefined) return paths.get(best);
      layer = next;
    }
    return undefined;
  }

  /**
   * One breadth-first step: adds to `next` every member that can replace `from` in a set. Each member is
   * reached through the set that ranks it highest.
   */
  #expand(from: number, paths: Map<number, readonly Step[]>, next: number[]): void {
    const before = paths.get(from) as readonly Step[];
    const ranks = new Map<number, number>();
    for (const set of this.#setsOf(from)) {
      // A chain that changed one set twice could violate the set's constraints.
      if (before.some((step) => step.set === set)) continue;
      for (const [rank, to] of this.#rules.candidates(set).entries()) {
        const known = ranks.get(to);
        if (known === undefined ? paths.has(to) : known <= rank) continue;
        if (!this.#mayReplace(set, from, to)) continue;
        if (known === undefined) next.push(to);
        ranks.set(to, rank);
        paths.set(to, [...before, { from, to, set }]);
      }
    }
  }

  #mayReplace(set: number, from: number, to: number): boolean {
    if ((this.sets[set] as number[]).includes(to)) return false;
    const { zones, zoneMin, zoneMax } = this.#rules;
    const [left, entered] = [zones[from] as number, zones[to] as number];
    if (left === entered) return true;
    return (
      this.#inZone(set, left) > (zoneMin[left] as number) &&
      this.#inZone(set, entered) < (zoneMax[entered] as number)
    );
  }

  #inZone(set: number, zone: number): number {
    return (this.sets[set] as number[]).filter((member) => this.#rules.zones[member] === zone).length;
  }

  /** Removes the most loaded member among the set's members in matching zones. */
  #removeMostLoaded(set: number, matches: (zone: number) => boolean): void {
    const members = (this.sets[set] as number[]).filter((member) =>
      matches(this.#rules.zones[member] as number),
    );
    this.#remove(
      set,
      members.reduce((a, b) => (this.#gainOfRemoving(b) > this.#gainOfRemoving(a) ? b : a)),
    );
  }

  /** Returns the member that is cheapest to give another slot. The first candidate wins a tie. */
  #leastLoaded(members: readonly number[]): number | undefined {
    let least: number | undefined;
    for (const member of members)
      if (least === undefined || this.#costOfAdding(member) < this.#costOfAdding(least)) least = member;
    return least;
  }

  /** Marginal cost of giving the member one more slot. */
  #costOfAdding(member: number): number {
    return (2 * this.#setsOf(member).size + 1) / (this.#rules.weights[member] as number);
  }

  /** Marginal saving of removing one slot from the member. */
  #gainOfRemoving(member: number): number {
    return (2 * this.#setsOf(member).size - 1) / (this.#rules.weights[member] as number);
  }

  #setsOf(member: number): Set<number> {
    return this.#setsByMember[member] as Set<number>;
  }

  #add(set: number, member: number): void {
    (this.sets[set] as number[]).push(member);
    this.#setsOf(member).add(set);
  }

  #remove(set: number, member: number): void {
    const members = this.sets[set] as number[];
    members.splice(members.indexOf(member), 1);
    this.#setsOf(member).delete(set);
  }
}
