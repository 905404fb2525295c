/** The time slices in which stores encode and decode pages on the thread that acknowledges writes. */
import { sleep, TimeSlices, type Clock } from '@ringwatch/kernel';

type Pauses = () => () => Promise<void> | undefined;

const BACKGROUND_SLICE_MS = 2;

/** For flushes and queries. */
export function urgentPauses(clock: Clock): Pauses {
  return () => {
    const slices = new TimeSlices(clock, () => true);
    return () => slices.pause();
  };
}

/** For rollups. All operations share one slice, so that a series of short operations pauses too. */
export function backgroundPauses(clock: Clock): Pauses {
  let sliceEndMs = 0;
  const rest = async (): Promise<void> => {
    await sleep(clock, BACKGROUND_SLICE_MS);
    sliceEndMs = clock.monotonicMs() + BACKGROUND_SLICE_MS;
  };
  return () => () => (clock.monotonicMs() < sliceEndMs ? undefined : rest());
}
