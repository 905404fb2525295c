/** Converts units. A unit that the page does not scale becomes a fixed symbol after the number. */
import { isScaledUnit } from '../data/units.ts';
import { lookUp } from './json.ts';
import type { Option } from './option.ts';

/** These ids consist of a category and the symbol. */
const CATEGORIES = [
  /^currency([mμ]?[A-Z]{3})$/,
  /^length([mck]?m|in|ft|mi)$/,
  /^mass([mk]?g|lb|t)$/,
  /^force(k?Nm?)$/,
  /^pressure([mk]?bar|psi)$/,
  /^flow(gpm|cms|cfs|cfm)$/,
];
const SYMBOLS = Object.fromEntries(
  [
    'pixel=px candela=cd lumens=Lm kelvin=K degree=° radian=rad rotrads=rad/s rotdegs=°/s',
    'accMS2=m/sec² accFS2=f/sec² accG=g velocityms=m/s velocitykmh=km/h velocitymph=mph velocityknot=kn',
    'areaM2=m² areaF2=ft² areaMI2=mi² acres=ac hectares=ha',
    'litre=L mlitre=mL m3=m³ Nm3=Nm³ dm3=dm³ gallons=gal litreh=L/h flowlpm=L/min flowmlpm=mL/min',
    'pressurepa=Pa pressurehpa=hPa pressurekpa=kPa pressurehg="Hg',
    'Wm2=W/m² watthperkg=Wh/kg kwattm=kW-Min ev=eV voltampreact=VAr kvoltampreact=kVAr',
    'farad=F µfarad=µF nfarad=nF pfarad=pF ffarad=fF henry=H mhenry=mH µhenry=µH zflops=ZFLOPS yflops=YFLOPS',
    'conppb=ppb conmgdL=mg/dL conmmolL=mmol/L congm3=g/m³ conmgm3=mg/m³ conμgm3=μg/m³ conngm3=ng/m³',
    'congNm3=g/Nm³ conmgNm3=mg/Nm³ conμgNm3=μg/Nm³ conngNm3=ng/Nm³',
    'radbq=Bq radci=Ci radgy=Gy radrad=rad radrem=rem radr=R radexpckg=C/kg',
    'radsv=Sv radmsv=mSv radusv=µSv radsvh=Sv/h radmsvh=mSv/h radusvh=µSv/h',
  ].flatMap((line) => line.split(' ').map((pair) => pair.split('=') as [string, string])),
);

export function readUnit(option: Option): string | undefined {
  const unit = option.text();
  if (unit === undefined) return undefined;
  if (unit === 'hex' || unit === 'hex0x') {
    option.report('hexadecimal numbers are shown as decimal numbers');
    return 'none';
  }
  if (isScaledUnit(unit)) return unit;
  const symbol = lookUp(SYMBOLS, unit) ?? CATEGORIES.map((pattern) => pattern.exec(unit)?.[1]).find(Boolean);
  return symbol === undefined ? unit : `suffix:${symbol}`;
}
