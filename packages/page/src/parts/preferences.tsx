/** The reader's language and theme, and the buttons that change them. */
import { effect, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { language, setLanguage, t } from '../words.ts';

const THEME = 'millrace-theme';
const isDark = signal((localStorage.getItem(THEME) ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark');

effect(() => {
  document.documentElement.dataset['theme'] = isDark.value ? 'dark' : 'light';
  document.documentElement.lang = language.value === 'zh' ? 'zh-CN' : 'en';
});

function changeTheme(): void {
  isDark.value = !isDark.value;
  localStorage.setItem(THEME, isDark.value ? 'dark' : 'light');
}

const MOON = 'M13.5 9.5A5.8 5.8 0 0 1 6.5 2.5a5.8 5.8 0 1 0 7 7z';
const SUN = 'M8 5a3 3 0 1 0 0 6 3 3 0 0 0 0-6M8 1v1.5M8 13.5V15M1 8h1.5M13.5 8H15M3 3l1 1M12 12l1 1M3 13l1-1M12 4l1-1';

export function Preferences(): JSX.Element {
  const other = language.value === 'zh' ? 'en' : 'zh';
  const theme = t(isDark.value ? 'Light' : 'Dark');
  return (
    <>
      <button type="button" class="quiet" lang={other === 'zh' ? 'zh-CN' : 'en'} onClick={() => setLanguage(other)}>
        {other === 'zh' ? '中文' : 'English'}
      </button>
      <button type="button" class="quiet" aria-label={theme} title={theme} onClick={changeTheme}>
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <path d={isDark.value ? SUN : MOON} />
        </svg>
      </button>
    </>
  );
}
