/** Previous names of renamed exports. */
import { certificateRefusal, peerRefusal, type ExpectedPeer } from '../mutual-tls.ts';

/** @deprecated Use {@link peerRefusal}. */
export const strangerAt = peerRefusal;
/** @deprecated Use {@link certificateRefusal}. */
export const strangerIn = certificateRefusal;
/** @deprecated Use {@link ExpectedPeer}. */
export type Expected = ExpectedPeer;
