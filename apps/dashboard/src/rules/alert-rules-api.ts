/** The client for previews and for the documents of rules. Every function throws a `Problem`. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { freeRuleKey, isSameName } from '@ringwatch/kernel/text';
import { recordRuleChange } from '../alerts/alert-state.ts';
import { getJson, request } from '../live/rest.ts';
import { deleteDocument, writeDocument } from '../live/retried-write.ts';
import { untilPresent } from '../live/server-clock.ts';
import type { TimeSpan } from '../route.ts';
import type { AlertCondition } from './alert-draft.ts';
import type { RuleDocument } from './rule-document.ts';

export type Preview = GatewayResponses['previewAlert'];
export type PreviewedRule = AlertCondition & Pick<RuleDocument, 'keepFiringForMs'>;
export type DisabledRule = GatewayResponses['listAlertRules']['rules'][number];
export type SavedRule = Omit<GatewayResponses['getAlertRule'], 'value'> & { readonly value: RuleDocument };

const PATH = '/api/v1/alert-rules';
const TIMEOUT_MS = 15_000;

export function previewAlert(rule: PreviewedRule, span: TimeSpan, signal: AbortSignal): Promise<Preview> {
  return send('POST', '/api/v1/alerts/preview', { ...rule, ...untilPresent(span) }, signal);
}

export async function listDisabledRules(signal: AbortSignal): Promise<readonly DisabledRule[]> {
  const { rules } = await getJson<GatewayResponses['listAlertRules']>(`${PATH}?state=disabled`, signal);
  return rules;
}

export function getRule(key: string, signal = AbortSignal.timeout(TIMEOUT_MS)): Promise<SavedRule> {
  return getJson(pathOf(key), signal);
}

/** The status is 409 if a rule has this name. */
export async function createRule(name: string, value: RuleDocument): Promise<void> {
  const key = await findKey(name);
  const named = key === name ? value : { ...value, name };
  const write = async (version: string | null): Promise<string | null> => {
    if (version !== null) return putRule(key, named, version);
    await send('POST', PATH, { key, value: named });
    return null;
  };
  await writeDocument({ path: pathOf(key), value: named, version: null, write, read: () => getRule(key) });
  recordRuleChange();
}

/** Returns the key of the rule with this name, or else an unused key. */
async function findKey(name: string): Promise<string> {
  const { rules } = await getJson<GatewayResponses['listAlertRules']>(PATH, AbortSignal.timeout(TIMEOUT_MS));
  const namesake = rules.find((rule) => isSameName(rule.name, name));
  const keys = new Set(rules.map(({ key }) => key));
  return namesake?.key ?? freeRuleKey(name, (key) => keys.has(key));
}

/** Returns the new version. The status is 409 unless the rule still has `version`. */
export async function saveRule(
  key: string,
  value: RuleDocument,
  version: string | null,
): Promise<string | null> {
  const write = (base: string | null): Promise<string | null> => putRule(key, value, base);
  const saved = await writeDocument({ path: pathOf(key), value, version, write, read: () => getRule(key) });
  recordRuleChange();
  return saved;
}

async function putRule(key: string, value: RuleDocument, version: string | null): Promise<string | null> {
  const saved = await send<GatewayResponses['saveAlertRule']>('PUT', pathOf(key), { value, version });
  return saved.version;
}

/** The status is 409 unless the rule still has `version`. */
export async function deleteRule(key: string, version: string): Promise<void> {
  const path = `${pathOf(key)}?version=${encodeURIComponent(version)}`;
  await deleteDocument(
    () => request(path, { method: 'DELETE', signal: AbortSignal.timeout(TIMEOUT_MS) }),
    () => getRule(key),
  );
  recordRuleChange();
}

function pathOf(key: string): string {
  return `${PATH}/${encodeURIComponent(key)}`;
}

async function send<Body>(
  method: string,
  path: string,
  body: object,
  signal = AbortSignal.timeout(TIMEOUT_MS),
): Promise<Body> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const response = await request(path, { method, headers, body: JSON.stringify(body), signal });
  return (await response.json()) as Body;
}
