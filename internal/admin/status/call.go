package status

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// Call posts a request as JSON to a route of the control socket, and decodes the response into answer.
func (t Target) Call(ctx context.Context, path string, request, answer any) error {
	body, err := json.Marshal(request)
	if err == nil {
		body, err = t.do(ctx, http.MethodPost, path, body)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, answer); err != nil {
		return fmt.Errorf("read answer of %s: %w", t, err)
	}
	return nil
}
