/** Previous names of renamed exports. */
import { Semaphore } from '../semaphore.ts';
import { SingleFlight } from '../single-flight.ts';

/** @deprecated Use {@link Semaphore}. */
export const Slots = Semaphore;
/** @deprecated Use {@link Semaphore}. */
export type Slots = Semaphore;
/** @deprecated Use {@link SingleFlight}. */
export const SharedReads = SingleFlight;
/** @deprecated Use {@link SingleFlight}. */
export type SharedReads<Result> = SingleFlight<Result>;
