/** Shows forms of the Camunda format. It is large, so it is loaded with the first form. */
import '@bpmn-io/form-js-viewer/dist/assets/form-js.css';

export { Form } from '@bpmn-io/form-js-viewer';
