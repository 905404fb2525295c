/** Values to complete where the parser declares no choices, because an action or a server validates them. */
import { ALL_FAMILIES } from '@ringwatch/config-store';
import { DEFAULT_ROLES } from '@ringwatch/access';
import { MEASURES } from '@ringwatch/host-measures';
import { SERVICES_MODES } from '@ringwatch/launcher';

const FILE_FORMATS = ['ndjson', 'csv', 'parquet'];
const DOCUMENT_VERBS = ['get', 'set', 'unset', 'put', 'delete', 'history', 'rollback'];

/** By the command's path, and a flag or an `<argument>`. */
export const SUGGESTIONS: Readonly<Record<string, readonly string[]>> = {
  'start --brokers': ['1', '3', '5'],
  'start --with-services': SERVICES_MODES,
  'top <metric>': MEASURES.map(({ id }) => id),
  'top --order': ['top', 'bottom'],
  'top --function': ['avg', 'max', 'min', 'last', 'rate', 'p95'],
  'top --together': ['avg', 'sum', 'min', 'max'],
  ...Object.fromEntries(
    ['list', 'retire', 'delete'].flatMap((verb) => [
      [`hosts ${verb} --status`, ['online', 'late', 'offline']],
      [`hosts ${verb} --kind`, ['machine', 'other']],
    ]),
  ),
  'config list <family>': ALL_FAMILIES,
  ...Object.fromEntries(DOCUMENT_VERBS.map((verb) => [`config ${verb} <family/key>`, ['brokers/settings']])),
  'maintenance <on|off>': ['on', 'off'],
  'moves <action>': ['pause', 'resume', 'rate'],
  'snapshot <save|verify>': ['save', 'verify'],
  'plan <broker|join>': ['join'],
  'plan <change>': ['leave', 'weight'],
  'store export --format': FILE_FORMATS,
  'store import --format': FILE_FORMATS,
  'store move --from': ['embedded'],
  'certs issue <role>': ['broker', 'gateway', 'config-sync', 'agent', 'operator'],
  'access token --role': Object.keys(DEFAULT_ROLES),
};
