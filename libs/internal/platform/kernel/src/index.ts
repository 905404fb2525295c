export { Fault, FAULT_CODES, isRetryable, toFault, type FaultCode } from './fault.ts';
export { assert, AssertionError, unreachable } from './assert.ts';
export { checkInteger, checkIntegers, checkNumber } from './check-number.ts';
export { sleep, TIMER_MAX_MS, type Clock } from './clock.ts';
export { backoffMs, randomBelow, type Random } from './random.ts';
export { CLIENT_QUEUE_FULL, FairQueue } from './fair-queue.ts';
export { compileGlob } from './glob.ts';
export { silentLogger, type Logger } from './logger.ts';
export { SingleFlight } from './single-flight.ts';
export { Semaphore } from './semaphore.ts';
export { isSystemHost, SYSTEM_HOST_PREFIX } from './system-host.ts';
export { TimeSlices } from './time-slices.ts';
export { startWatchdog } from './watchdog.ts';
export { TokenBucket } from './token-bucket.ts';
export {
  type HostPort,
  parseHostPort,
  formatHostPort,
  stripBrackets,
  toCanonicalHost,
  isLoopback,
  isWildcard,
} from './address.ts';
export { alignedDelayMs } from './cadence.ts';
export { UNITS, parseDuration, describeDuration } from './duration.ts';
export { SKEW_MS_MAX, isFromFuture } from './future.ts';
export {
  HOLD_MS,
  ALLOWANCE_MS,
  type SavedClock,
  type ClockHold,
  isPlausibleDate,
  wallMsOf,
  GuardedClock,
} from './guarded-clock.ts';
export { WINDOW_MS_MAX, type CountedRow, RecentCounts } from './recent-counts.ts';
export { RESERVE_FRACTION, UNKNOWN_CLIENT, Holdings, Shares, SharedSlots } from './shares.ts';
export { closeIdleSockets } from './socket-pool.ts';
export { FrameSplitter } from './frame-splitter.ts';
export { type CheckState, type Check } from './check.ts';
export { recordConnection, runAfterConnections } from './connection-bursts.ts';
export { StallDetector } from './stall-detector.ts';
