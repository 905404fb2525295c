/**
 * Temperatures from `/sys/class/hwmon` and `/sys/class/thermal`, which report millidegrees Celsius.
 *
 * 1. A driver may query a slow bus or a disk, so values are read on a pool thread.
 * 2. The numbers in `hwmonN` change between boots, so a chip is identified by its name and its device.
 * 3. A sensor that fails or reports an impossible temperature has no value.
 */
import { readdirSync, readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { formatSeriesKey } from '@ringwatch/metrics';
import type { SlowSource } from '../extra/extra-source.ts';
import { ifPresent, readOnThread, readText } from '../read-text.ts';

export const SENSORS_MAX = 128;
const CELSIUS_MIN = -100;
const CELSIUS_MAX = 250;

interface Sensor {
  readonly path: string;
  readonly chip: string;
  readonly device: string;
  readonly sensor: string;
}

/** @param sys where sysfs is mounted. */
export function temperatureSource(sys: string): SlowSource {
  return {
    periodMs: 10_000,
    async read() {
      const chips = hwmonSensors(`${sys}/class/hwmon`);
      // The kernel also registers most thermal zones as hwmon chips, with underscores for hyphens.
      const names = new Set(chips.map(({ chip }) => chip));
      const zones = thermalZones(`${sys}/class/thermal`);
      const sensors = [...chips, ...zones.filter(({ chip }) => !names.has(chip.replaceAll('-', '_')))];
      const values = new Map<string, number>();
      for (const { path, ...labels } of sensors.slice(0, SENSORS_MAX)) {
        const celsius = Number.parseInt((await readOnThread(path)) ?? '', 10) / 1_000;
        let key = formatSeriesKey('temperature_celsius', labels);
        for (let n = 2; values.has(key); n++)
          key = formatSeriesKey('temperature_celsius', { ...labels, sensor: `${labels.sensor} #${n}` });
        values.set(key, celsius >= CELSIUS_MIN && celsius <= CELSIUS_MAX ? celsius : Number.NaN);
      }
      return { values };
    },
  };
}

/** The first sensor of every chip comes first, so that a CPU with many cores cannot displace a disk. */
function hwmonSensors(hwmon: string): Sensor[] {
  const sensors = entriesOf(hwmon, /^hwmon\d+$/).flatMap((entry) => {
    const folder = `${hwmon}/${entry}`;
    const chip = attribute(() => readText(`${folder}/name`)) || entry;
    const device = basename(attribute(() => readlinkSync(`${folder}/device`)));
    return entriesOf(folder, /^temp\d+_input$/).map((file, position) => {
      const name = file.replace('_input', '');
      const sensor = attribute(() => readText(`${folder}/${name}_label`)) || name;
      return { position, sensor: { path: `${folder}/${file}`, chip, device, sensor } };
    });
  });
  return sensors.sort((a, b) => a.position - b.position).map(({ sensor }) => sensor);
}

function thermalZones(thermal: string): Sensor[] {
  return entriesOf(thermal, /^thermal_zone\d+$/).map((zone) => {
    const chip = attribute(() => readText(`${thermal}/${zone}/type`)) || zone;
    return { path: `${thermal}/${zone}/temp`, chip, device: zone, sensor: 'temp' };
  });
}

/** Returns the matching names, which differ only in a number, in numeric order. */
function entriesOf(folder: string, pattern: RegExp): string[] {
  const names = (ifPresent(() => readdirSync(folder)) ?? []).filter((name) => pattern.test(name));
  return names.sort((a, b) => a.length - b.length || (a < b ? -1 : 1));
}

/** Returns a descriptive attribute, or an empty string if the driver does not provide it. */
function attribute(read: () => string): string {
  try {
    return read().trim();
  } catch {
    return '';
  }
}
