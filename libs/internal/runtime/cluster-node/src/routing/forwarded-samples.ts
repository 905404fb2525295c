/** Converts sample writes and their outcomes to and from the messages of `PeerService.ForwardSamples`. */
import { faultCodeOf } from '@ringwatch/broker-client';
import type { ForwardSamplesReply, ForwardSamplesRequest, ItemFault } from '@ringwatch/contracts';
import { toItemFault } from '@ringwatch/ingest';
import { Fault } from '@ringwatch/kernel';
import type { SampleOutcome, SampleWrite } from '@ringwatch/replica';
import { decodeSampleBatch, encodeSampleBatch } from '@ringwatch/samples';
import { Redirect } from './leader-finder.ts';

export function toForwardRequest(
  partition: number,
  write: SampleWrite,
  checks: number,
): ForwardSamplesRequest {
  const batch = encodeSampleBatch(write.hosts, write.metadata);
  const { isDerived = false, sender, areHistograms } = write;
  return { partition, batch, checks, derived: isDerived, sender, histograms: areHistograms };
}

/** @throws {Fault} `invalid_argument` if the batch is malformed. */
export function writeOfRequest(request: ForwardSamplesRequest): SampleWrite {
  const { batch, metadata } = decodeSampleBatch(request.batch, { isTrusted: true });
  const { derived, sender, histograms } = request;
  return { hosts: batch.hosts, metadata, isDerived: derived, sender, areHistograms: histograms };
}

export function toForwardReply({ index, accepted, refusals }: SampleOutcome): ForwardSamplesReply {
  return {
    index,
    accepted,
    refusals: refusals.map(({ hostId, count, fault }) => {
      return { hostId, count, fault: toItemFault({ index: 0, fault }) };
    }),
  };
}

/** @throws {Redirect} if the receiver is not the leader, and names it. */
export function outcomeOfReply({ index, accepted, refusals, leader }: ForwardSamplesReply): SampleOutcome {
  if (leader !== undefined) throw new Redirect(`node ${leader} leads the partition`, leader);
  return {
    index,
    accepted,
    refusals: refusals.map(({ hostId, count, fault }) => {
      const { code, reason, detail, retryAfterMs } = fault as ItemFault;
      return { hostId, count, fault: new Fault(faultCodeOf(code), detail, { reason, retryAfterMs }) };
    }),
  };
}
