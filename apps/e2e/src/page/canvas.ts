/** Reads what the page draws on a canvas. */
import type { Locator, Page } from 'playwright-core';

/** Makes each canvas of later page loads keep its texts for {@link readTexts}. */
export async function recordTexts(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const { fillText } = CanvasRenderingContext2D.prototype;
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
      this.canvas.dataset['texts'] = `${this.canvas.dataset['texts'] ?? ''}\n${text}`;
      fillText.call(this, text, x, y);
    };
  });
}

export async function readTexts(panel: Locator): Promise<string[]> {
  return (await panel.locator('canvas').getAttribute('data-texts'))?.split('\n') ?? [];
}

/** Returns the share of a plot's width that has red pixels. */
export function measureRedShare(panel: Locator): Promise<number> {
  return panel.locator('canvas').evaluate((canvas: HTMLCanvasElement) => {
    const { data } = canvas.getContext('2d')!.getImageData(0, 0, canvas.width, canvas.height);
    const columns = new Set<number>();
    for (let at = 0; at < data.length; at += 4) {
      if (data[at]! > 200 && data[at + 1]! < 100) columns.add((at / 4) % canvas.width);
    }
    return columns.size / canvas.parentElement!.querySelector('.u-over')!.clientWidth;
  });
}
