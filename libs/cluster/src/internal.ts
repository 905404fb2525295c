/** Exports for ringwatch's own packages. They carry no compatibility promise. */
export {
  alertIdOf,
  type AlertOrigin,
  type AlertsChange,
  type RuleAlerts,
  type StoredAlert,
} from './alert-table.ts';
