package settings

import "fmt"

// Environ returns each setting of a Config as a variable, in the form of os.Environ. A zero field gives an empty variable,
// which hides an inherited one. Secrets are not masked. The fields must be strings, booleans or plain numbers.
func Environ(config any) (env []string) {
	for _, v := range Load(Source{Environ: []string{}}, config).Values {
		text := ""
		if !v.field.IsZero() {
			text = fmt.Sprint(v.field)
		}
		env = append(env, v.Variable+"="+text)
	}
	return env
}
