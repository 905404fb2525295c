/** The direction of each sort. The highest value, worst status, oldest report and latest boot come first. */
export const FLEET_ORDERS = {
  name: 'ascending',
  value: 'descending',
  status: 'descending',
  age: 'descending',
  cpu: 'descending',
  memory: 'descending',
  load: 'descending',
  network: 'descending',
  space: 'descending',
  disk: 'descending',
  uptime: 'ascending',
} as const;

/** A sort order of the fleet. Each has one fixed direction. */
export type FleetOrder = keyof typeof FLEET_ORDERS;
