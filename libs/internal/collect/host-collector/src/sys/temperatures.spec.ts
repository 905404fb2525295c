import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { selectedValues, writeTree } from '../fixture-tree.suite.ts';
import { SENSORS_MAX, temperatureSource } from './temperatures.ts';

test('each sensor is reported once, and a broken sensor loses only its own value', async () => {
  const sys = writeTree({
    'class/hwmon/hwmon0/name': 'acpitz\n',
    'class/hwmon/hwmon0/temp1_input': '-5500\n',
    'class/hwmon/hwmon0/temp2_input': '-273150\n',
    'class/hwmon/hwmon0/temp3_input/unreadable': '',
    'class/hwmon/hwmon0/fan1_input': '900\n',
    'class/hwmon/hwmon1/name': 'coretemp\n',
    'class/hwmon/hwmon1/temp1_input': '54000\n',
    'class/hwmon/hwmon1/temp1_label': 'Core 0\n',
    'class/hwmon/hwmon1/temp2_input': '55000\n',
    'class/hwmon/hwmon1/temp2_label': 'Core 0\n',
    'class/thermal/thermal_zone0/type': 'acpitz\n',
    'class/thermal/thermal_zone0/temp': '-5500\n',
    'class/thermal/thermal_zone1/type': 'cpu-thermal\n',
    'class/thermal/thermal_zone1/temp': '48312\n',
  });
  symlinkSync('../../../coretemp.0', `${sys}/class/hwmon/hwmon1/device`);
  expect(selectedValues(await temperatureSource(sys).read())).toEqual({
    'temperature_celsius{chip="acpitz",sensor="temp1"}': -5.5,
    'temperature_celsius{chip="acpitz",sensor="temp2"}': Number.NaN,
    'temperature_celsius{chip="acpitz",sensor="temp3"}': Number.NaN,
    'temperature_celsius{chip="coretemp",device="coretemp.0",sensor="Core 0"}': 54,
    'temperature_celsius{chip="coretemp",device="coretemp.0",sensor="Core 0 #2"}': 55,
    'temperature_celsius{chip="cpu-thermal",device="thermal_zone1",sensor="temp"}': 48.312,
  });
});

test('the number of sensors is limited, and a chip with many sensors displaces no other chip', async () => {
  const cores = Array.from({ length: 200 }, (_, i) => [`class/hwmon/hwmon0/temp${i + 1}_input`, '1000\n']);
  const sys = writeTree({ ...Object.fromEntries(cores), 'class/hwmon/hwmon1/temp1_input': '30000\n' });
  const { values } = await temperatureSource(sys).read();
  expect(values.size).toBe(SENSORS_MAX);
  expect(values.get('temperature_celsius{chip="hwmon1",sensor="temp1"}')).toBe(30);
});
