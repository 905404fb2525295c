/** The direction of each sort: names ascending; highest value, worst status and oldest report first. */
export const FLEET_ORDERS = {
  name: 'ascending',
  value: 'descending',
  status: 'descending',
  age: 'descending',
} as const;

/** A sort order of the fleet. Each has one fixed direction. */
export type FleetOrder = keyof typeof FLEET_ORDERS;
