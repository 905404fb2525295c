import { Metadata, status, type ServiceError } from '@grpc/grpc-js';
import { REASON_METADATA } from '@ringwatch/broker-client/internal';
import { Fault, type FaultCode } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { brokerFault, brokerTrouble } from './broker-fault.ts';

/** A fault from a call, with gRPC's error as its cause. */
function called(code: FaultCode, details: string, reason?: string): Fault {
  const metadata = new Metadata();
  if (reason !== undefined) metadata.set(REASON_METADATA, reason);
  const more = { code: status.UNAVAILABLE, details, metadata };
  const cause: ServiceError = Object.assign(new Error(`14 UNAVAILABLE: ${details}`), more);
  return new Fault(code, details, { cause, ...(reason !== undefined && { reason }) });
}

const lost = (error: string): string => `No connection established. Last error: ${error}. Resolution note: `;

test.each([
  ['unavailable', lost('Error: connect ECONNREFUSED 127.0.0.1:1'), 'connection refused'],
  ['unavailable', lost('Protocol error'), 'the server does not speak gRPC'],
  ['unavailable', lost('Failed to connect'), 'the connection was closed immediately'],
  ['unavailable', 'Name resolution failed for target dns:nowhere:1', 'unknown host name'],
  ['unavailable', 'Connection dropped', 'no connection'],
  [
    'deadline_exceeded',
    'Deadline exceeded after 1.001s,LB pick: 0.001s,remote_addr=::1',
    'the deadline has passed',
  ],
  ['internal', 'Received RST_STREAM with code 2', 'the call failed (internal)'],
] as const)("%s with gRPC's message %j is reported as %j", (code, details, words) => {
  const shown = brokerFault(called(code, details));
  expect(shown).toMatchObject({ code, detail: `the broker does not answer: ${words}` });
  expect([brokerTrouble(called(code, details)), shown.retryable]).toEqual([words, code === 'unavailable']);
});

test("a broker's own fault is passed on unchanged", () => {
  const fault = called('not_found', 'no host "a" has reported', 'host_not_found');
  expect([brokerFault(fault), brokerTrouble(fault)]).toEqual([fault, fault.detail]);
});

test('a fault that is not from gRPC is passed on unchanged', () => {
  const fault = new Fault('unavailable', 'no healthy broker');
  expect(brokerFault(fault)).toBe(fault);
});
