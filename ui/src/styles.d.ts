// The bundler collects imported style sheets into app.css.
declare module "*.css";
