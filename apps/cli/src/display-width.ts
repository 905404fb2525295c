const WIDE =
  /[\p{sc=Han}\p{sc=Hiragana}\u30a0-\u30ff\uac00-\ud7a3\u3000-\u303f\uff01-\uff60\p{Emoji_Presentation}]/gu;
const ZERO_WIDTH = /[\p{Mn}\p{Me}\u200b-\u200d]/gu;

/** Returns the columns that a text takes in a terminal. A Chinese, Japanese or Korean character takes two. */
export function displayWidth(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  const visible = text.replaceAll(ZERO_WIDTH, '');
  return Array.from(visible).length + (visible.match(WIDE)?.length ?? 0);
}
