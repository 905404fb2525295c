/**
 * Parses Jepsen's register histories. Each invocation and completion is one line with the process, type,
 * function and value, separated by whitespace.
 *
 *
 *     INFO  jepsen.util - 2  :invoke  :cas  [3 0]
 *
 * 1. `:ok` is a result. So is a compare-and-set's `:fail` that repeats its value: the comparison failed. Any
 *    other `:fail` means that the operation had no effect, and it is dropped.
 * 2. `:info` or a missing completion means an unknown outcome.
 * 3. Unrelated lines, such as those of the nemesis, are skipped. A malformed operation line is a fault,
 *    because an incomplete history proves nothing.
 */
import { Fault } from '@ringwatch/kernel';
import type { RegisterInput, RegisterOutput } from './cas-register.ts';
import { History, type Operation, type PendingOperation } from './history.ts';

const LINE = /^\w+\s+jepsen\.util\s+-\s+(?<process>\d+)\s+:(?<type>\w+)\s+:(?<name>\w+)\s+(?<value>.*\S)\s*$/;
const OF_A_PROCESS = /jepsen\.util\s+-\s+\d/;

interface Invocation {
  readonly name: string;
  readonly value: string;
  readonly pending: PendingOperation<RegisterOutput>;
}

/**
 * Returns a log's operations in call order. Times are positions in the log.
 * @throws {Fault} `invalid_argument` with the number of the malformed line.
 */
export function parseJepsenLog(text: string): readonly Operation<RegisterInput, RegisterOutput>[] {
  const history = new History<RegisterInput, RegisterOutput>();
  const invocations = new Map<number, Invocation>();
  for (const [index, line] of text.split('\n').entries()) {
    const fields = LINE.exec(line)?.groups;
    const malformed = (why: string) =>
      new Fault('invalid_argument', `line ${index + 1}: ${why}: ${line.trim()}`);
    if (fields === undefined) {
      if (OF_A_PROCESS.test(line)) throw malformed('not an operation');
      continue;
    }
    const { type, name = '', value = '' } = fields;
    const process = Number(fields['process']);
    const invocation = invocations.get(process);
    if (type === 'invoke') {
      const input = inputOf(name, value);
      if (input === undefined) throw malformed('not an invocation');
      if (invocation !== undefined) throw malformed('the process has an operation in flight');
      invocations.set(process, { name, value, pending: history.call(process, input) });
      continue;
    }
    if (invocation === undefined || invocation.name !== name) throw malformed('no matching invocation');
    if (!complete(invocation, type, value)) throw malformed('not a completion');
    invocations.delete(process);
  }
  return history.operations;
}

function inputOf(name: string, value: string): RegisterInput | undefined {
  const numbers = value.match(/-?\d+/g)?.map(Number) ?? [];
  const [first = 0, second = 0] = numbers;
  if (name === 'read' && value === 'nil') return { kind: 'read' };
  if (name === 'write' && /^-?\d+$/.test(value)) return { kind: 'write', value: first };
  if (name === 'cas' && /^\[-?\d+\s+-?\d+\]$/.test(value)) return { kind: 'cas', from: first, to: second };
  return undefined;
}

/** Completes an operation from a log line. Returns false if the line is not a valid completion. */
function complete({ name, value, pending }: Invocation, type: string | undefined, result: string): boolean {
  if (type === 'info') return true;
  if (type === 'fail') {
    if (name === 'cas' && result === value) pending.answered(false);
    else pending.refused();
    return true;
  }
  if (type !== 'ok') return false;
  if (name === 'read') {
    if (!/^(nil|-?\d+)$/.test(result)) return false;
    pending.answered(result === 'nil' ? null : Number(result));
    return true;
  }
  if (result !== value) return false;
  pending.answered(name === 'cas' ? true : null);
  return true;
}
