/** No write of the access rules undoes a revocation, whether it is a rollback, an import or a restore. */
import { keepRevocations, readAccess, type AccessDocument } from '@ringwatch/access';
import { toFault } from '@ringwatch/kernel';
import type { SourceOfTruth } from '../source-of-truth.ts';
import type { Change } from './change.ts';

/**
 * Returns the text to store for a change. The history supplies the revocation of a token that the current
 * rules lack, as after a rollback to a time before its creation.
 * @throws {Fault} `unavailable` if the history cannot be read; `invalid_argument` if the text gets too large.
 */
export async function addRevocations(
  authority: SourceOfTruth,
  { family, key, text, read }: Change,
  nowMs: number,
): Promise<string | undefined> {
  const { namespace } = authority;
  if (namespace.kindOf(family) !== 'access' || text === undefined) return text;
  const history = await authority.history(family, key).catch((error: unknown) => {
    // A token must be revocable under a Consul policy that denies the history.
    if (toFault(error).reason === 'history_denied') return [];
    throw error;
  });
  const texts = [read.document?.text, ...history.map(({ value }) => JSON.stringify(value))];
  const rules = JSON.parse(text) as AccessDocument;
  const kept = keepRevocations(rules, texts.flatMap(readVersion), nowMs);
  return kept === rules ? text : namespace.checkValue(family, kept);
}

/** A deletion has no rules, and an invalid version was never in force. */
function readVersion(text: string | undefined): AccessDocument[] {
  try {
    return text === undefined ? [] : [readAccess(text)];
  } catch {
    return [];
  }
}
