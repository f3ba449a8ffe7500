/** The default theme with system fonts and a few styles of our own. */
import './style.css';

export { default } from 'vitepress/theme-without-fonts';
