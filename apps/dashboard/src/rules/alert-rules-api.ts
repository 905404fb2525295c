/** The client for previews and for the documents of rules. Every function throws a `Problem`. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { freeRuleKey, isSameName } from '@ringwatch/kernel/text';
import { recordRuleChange } from '../alerts/alert-state.ts';
import { getJson, Problem, request } from '../live/rest.ts';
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
const KEY = /^[A-Za-z0-9][\w.-]{0,127}$/;
export const CONFLICT = 409;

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
  const body = KEY.test(name)
    ? { key: name, value }
    : { key: await findKey(name), value: { ...value, name } };
  await send('POST', PATH, body);
  recordRuleChange();
}

async function findKey(name: string): Promise<string> {
  const { rules } = await getJson<GatewayResponses['listAlertRules']>(PATH, AbortSignal.timeout(TIMEOUT_MS));
  if (rules.some((rule) => isSameName(rule.name, name)))
    throw new Problem(CONFLICT, 'Conflict', `a rule named ${name} already exists`, undefined);
  const keys = new Set(rules.map(({ key }) => key));
  return freeRuleKey(name, (key) => keys.has(key));
}

/** Returns the new version. The status is 409 unless the rule still has `version`. */
export async function saveRule(
  key: string,
  value: RuleDocument,
  version: string | null,
): Promise<string | null> {
  const saved = await send<GatewayResponses['saveAlertRule']>('PUT', pathOf(key), { value, version });
  recordRuleChange();
  return saved.version;
}

/** The status is 409 unless the rule still has `version`. */
export async function deleteRule(key: string, version: string): Promise<void> {
  const path = `${pathOf(key)}?version=${encodeURIComponent(version)}`;
  await request(path, { method: 'DELETE', signal: AbortSignal.timeout(TIMEOUT_MS) });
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
