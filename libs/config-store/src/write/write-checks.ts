/** The checks of ringwatch's documents that go beyond their schemas. Readers never apply them. */
import { checkNewDates, readAccess } from '@ringwatch/access';
import { Fault, toFault } from '@ringwatch/kernel';
import { valueOf, type FamilyValue } from '../families.ts';
import type { Namespace } from '../namespace.ts';
import { RINGWATCH } from '../ringwatch-namespace.ts';
import type { Change } from './change.ts';

/** The checks of a write to `alert-rules` that go beyond the schema. Readers never apply them. */
export interface AlertRuleChecks {
  /** @throws {Fault} for an invalid expression or template. */
  check(rule: FamilyValue<'alert-rules'>): void;
  /** @throws {Fault} for an invalid series selector. */
  checkSelector?(selector: string): unknown;
}

/** The checks that the owner of a writer supplies. */
export interface WriteChecks {
  readonly alertRules?: AlertRuleChecks | undefined;
  readonly checkDashboard?: ((value: unknown) => unknown) | undefined;
}

/** @throws {Fault} `invalid_argument` */
export function checkChange(
  namespace: Namespace,
  { family, text, read }: Change,
  { alertRules: checks, checkDashboard }: WriteChecks,
  allowBroken: boolean,
): void {
  if (namespace !== RINGWATCH || text === undefined) return;
  if (family === 'dashboards') checkDashboard?.(valueOf(family, text));
  if (family === 'access') {
    const previous = read.document?.text;
    checkNewDates(readAccess(text), previous === undefined ? undefined : readAccess(previous));
  }
  if (family === 'alert-rules' && !allowBroken) checks?.check(valueOf(family, text));
  if (family === 'brokers') checkDropRules(valueOf(family, text).dropSeries ?? [], checks);
}

function checkDropRules(selectors: readonly string[], checks: AlertRuleChecks | undefined): void {
  for (const [i, selector] of selectors.entries()) {
    try {
      checks?.checkSelector?.(selector);
    } catch (error) {
      const detail = `dropSeries.${i} is not a series selector: ${toFault(error).detail}`;
      throw new Fault('invalid_argument', detail, { reason: 'config_invalid', cause: error });
    }
  }
}
